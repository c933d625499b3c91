# Adds nodes to the cluster. List them in the inventory, then pass `-e box=node4` or `-e box=node4,node5`.
- name: Check the arguments
  ansible.builtin.import_playbook: chosen.yml

- name: Set up the new nodes
  hosts: "{{ box | default('nobody') }}"
  become: true
  gather_subset: ['!all', network, virtual]
  any_errors_fatal: true
  roles:
    - role: covey
    - role: vip
      when: vip_address is defined
