# Sets up a cluster on new machines, and creates its first users and buckets. A second run changes nothing.
- name: Set up the nodes
  hosts: covey
  become: true
  gather_subset: ['!all', network, virtual]
  any_errors_fatal: true
  roles:
    - role: covey
    - role: vip
      when: vip_address is defined

- name: Set up users and buckets
  hosts: covey[0]
  become: true
  gather_facts: false
  tasks:
    - name: Create users and buckets
      ansible.builtin.import_role:
        name: covey
        tasks_from: users
