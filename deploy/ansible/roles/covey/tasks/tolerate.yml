# Sets the number of failures that the cluster tolerates. Runs on one node, after all nodes have joined.
- name: Get the cluster layout
  ansible.builtin.command: covey layout show --json
  register: covey_layout
  changed_when: false
  check_mode: false
  failed_when: covey_layout.rc != 0 and not ansible_check_mode

# A lower tolerance needs --yes. A change that does not fit on the disks is still refused.
- name: Change the number of failures to tolerate
  ansible.builtin.command: covey layout apply --tolerate {{ covey_tolerate }} --no-wait{{ ' --yes' if covey_tolerate | int == 1 else '' }}
  vars:
    covey_layouts: "{{ covey_layout.stdout | from_json }}"
  when: covey_layout.rc == 0 and (covey_layouts.next | default(covey_layouts.current, true)).tolerate | default(1) != covey_tolerate | int
  changed_when: true
