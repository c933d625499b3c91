# The secret key is told once: it goes into a file on the machine that runs Ansible, and nowhere else.
- name: Create the credentials directory
  ansible.builtin.file:
    path: "{{ covey_credentials }}"
    state: directory
    mode: "0700"
  delegate_to: localhost
  become: false

- name: Create an access key for {{ covey_user.name }}
  ansible.builtin.command: covey key create --json --name {{ covey_user.name }}
  register: covey_key
  changed_when: true
  no_log: true

- name: Save the access key in a private file
  ansible.builtin.copy:
    dest: "{{ covey_credentials }}/{{ covey_user.name }}.env"
    content: |
      AWS_ACCESS_KEY_ID={{ (covey_key.stdout | from_json).access_key }}
      AWS_SECRET_ACCESS_KEY={{ (covey_key.stdout | from_json).secret_key }}
      AWS_ENDPOINT_URL={{ covey_client_url }}
      AWS_REGION={{ covey_region }}
    mode: "0600"
  delegate_to: localhost
  become: false
  no_log: true
