# Waits until the cluster is healthy, this box is a member or a gateway, and no data moves any more. Ends without an error if that does not come.
- name: Wait for a healthy cluster
  ansible.builtin.command: covey status --json
  register: covey_status
  until: covey_healthy
  retries: "{{ covey_wait | int // 2 }}"
  delay: 2
  changed_when: false
  failed_when: false
