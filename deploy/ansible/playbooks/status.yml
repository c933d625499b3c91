# Shows the cluster status as each node sees it. Fails if any node reports that the cluster is not healthy.
- name: Check the status on every node
  hosts: covey
  become: true
  gather_facts: false
  tasks:
    - name: Get the cluster status
      ansible.builtin.command: covey status
      register: status
      changed_when: false
      failed_when: false
      check_mode: false

    - name: Show the cluster status
      ansible.builtin.debug:
        msg: "{{ status.stdout_lines if inventory_hostname == ansible_play_hosts[0] else status.stdout_lines[:1] }}"

    - name: Check that the cluster is healthy
      ansible.builtin.assert:
        that: status.rc == 0
        fail_msg: "{{ status.stderr | default(status.stdout_lines | first, true) }}"
        quiet: true
