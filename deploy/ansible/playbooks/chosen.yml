# Checks that add.yml, remove.yml or replace.yml was given a node.
- name: Check the arguments
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Check that a node was specified
      ansible.builtin.assert:
        that: box is defined
        fail_msg: "Specify the node by its inventory name, for example: -e box=node4"
        quiet: true
