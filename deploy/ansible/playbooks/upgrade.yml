# Upgrades one node at a time, without downtime. If the upgrade of a node fails, that node is rolled back
# and the remaining nodes are not upgraded.
- name: Check the cluster before the upgrade
  hosts: covey
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check that the cluster is healthy
      ansible.builtin.include_role:
        name: covey
        tasks_from: healthy

- name: Upgrade one node at a time
  hosts: covey
  become: true
  gather_subset: ['!all', min]
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Upgrade this node
      ansible.builtin.include_role:
        name: covey
        tasks_from: upgrade
