# Replaces a lost node with an empty one that has the same name and settings: -e box=node2.
- name: Check the arguments
  ansible.builtin.import_playbook: chosen.yml

- name: Check the replacement node
  hosts: "{{ box | default('nobody') }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check for an existing cluster secret
      ansible.builtin.stat:
        path: /etc/covey/secret
      register: covey_old

    - name: Fail if the node is already set up
      ansible.builtin.assert:
        that: not covey_old.stat.exists
        fail_msg: >-
          {{ inventory_hostname }} is already set up, and only an empty node can replace a lost one. It may only need to be started;
          run `systemctl status covey` on it.
        quiet: true

- name: Replace the lost node
  ansible.builtin.import_playbook: add.yml
