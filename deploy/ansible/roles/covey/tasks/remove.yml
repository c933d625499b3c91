# Takes the node covey_leaver out of the cluster. Runs on another one.
- name: Get the cluster layout
  ansible.builtin.command: covey layout show --json
  register: covey_layout
  changed_when: false
  check_mode: false

- name: Move the node's data to the remaining nodes
  ansible.builtin.command: covey node remove {{ covey_leaver }}{{ ' --yes' if covey_fewer_copies | bool else '' }}
  when: >-
    covey_leaver in ((covey_layout.stdout | from_json).current.members + (covey_layout.stdout | from_json).gateways | default([]))
    | map(attribute='name')
  changed_when: true
  timeout: "{{ covey_moving }}" # it goes on by itself

- name: Wait until the node has transferred all its data
  ansible.builtin.command: covey node list --json
  register: covey_nodes
  until: >-
    covey_nodes.stdout | from_json | selectattr('name', 'equalto', covey_leaver) | selectattr('answers')
    | map(attribute='partitions_to_hand_over') | sum == 0
  retries: "{{ covey_wait | int // 2 }}"
  delay: 2
  changed_when: false
  when: not ansible_check_mode
