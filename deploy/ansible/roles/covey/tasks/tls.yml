# The certificate and its key, from the machine that runs Ansible. The node takes a renewed pair by itself.
- name: Copy the TLS private key
  ansible.builtin.copy:
    src: "{{ covey_tls_key }}"
    dest: /etc/covey/tls.key
    owner: covey
    group: covey
    mode: "0600"
  diff: false
  no_log: true

- name: Copy the certificate
  ansible.builtin.copy:
    src: "{{ covey_tls_certificate }}"
    dest: /etc/covey/tls.crt
    owner: covey
    group: covey
    mode: "0644"
