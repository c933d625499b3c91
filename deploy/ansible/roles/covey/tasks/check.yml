# Fails unless the cluster serves everything without this box. Where there are one or two, a pause cannot be avoided.
- name: Count the members
  ansible.builtin.command: covey layout show --json
  register: covey_layout
  changed_when: false

- name: Wait until this node can be stopped safely
  ansible.builtin.command: covey node check {{ covey_name }}
  register: covey_check
  until: covey_check.rc == 0
  retries: "{{ covey_wait | int // 5 }}"
  delay: 5
  changed_when: false
  when: (covey_layout.stdout | from_json).current.members | length > 2
