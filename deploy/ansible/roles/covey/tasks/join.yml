# Brings an empty box into the cluster.
- name: Find a node that can issue an invitation
  ansible.builtin.command: covey status --json
  delegate_to: "{{ item }}"
  loop: "{{ groups[covey_group] | difference([inventory_hostname]) }}"
  ignore_unreachable: true
  register: covey_hosts
  changed_when: false
  failed_when: false

- name: Fail if no cluster is running
  ansible.builtin.assert:
    that: covey_host | length > 0
    fail_msg: >-
      {{ inventory_hostname }} cannot join because no node in the group {{ covey_group }} is serving a cluster.
      Run `covey status` and `systemctl status covey` on those nodes.
    quiet: true

- name: Create an invitation
  ansible.builtin.command: covey invite --expires 10m --json
  delegate_to: "{{ covey_host }}"
  register: covey_invitation
  changed_when: false
  no_log: true

- name: Join the cluster with the invitation
  ansible.builtin.command:
    cmd: covey join {{ (covey_invitation.stdout | from_json).token }}
    creates: /etc/covey/secret
  no_log: true

# The disk of a lost box is readable with the key that it had.
- name: Restore the directory encryption key if one was saved
  ansible.builtin.copy:
    src: "{{ covey_folder_key }}"
    dest: /etc/covey/secret.folders
    owner: covey
    group: covey
    mode: "0600"
  no_log: true
  when: covey_encrypts and covey_folder_key is file

- name: Configure and start Covey
  ansible.builtin.include_tasks: serve.yml
