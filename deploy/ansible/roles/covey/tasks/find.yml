# Finds out whether this box is set up: has its settings and the cluster's secret. Where no box is, the first one founds the cluster.
- name: Check whether this node is set up
  ansible.builtin.stat:
    path: /etc/covey/secret
  register: covey_secret_here

- name: Check whether any other node in the group is set up
  ansible.builtin.stat:
    path: /etc/covey/secret
  delegate_to: "{{ item }}"
  loop: "{{ groups[covey_group] }}"
  ignore_unreachable: true
  register: covey_secret_anywhere
  when: covey_founder == inventory_hostname

- name: Fail if unreachable nodes might already form a cluster
  ansible.builtin.assert:
    that: covey_cluster_exists or covey_silent | length == 0
    fail_msg: >-
      No reachable node is set up, but a cluster may already exist on {{ covey_silent | join(', ') }}, which could not be reached.
      No cluster was created. Start the unreachable nodes, or remove them from the inventory.
    quiet: true
  vars:
    covey_silent: "{{ covey_secret_anywhere.results | selectattr('unreachable', 'defined') | map(attribute='item') }}"
  when: covey_founder == inventory_hostname

- name: Fail if the first node of a new cluster is a gateway
  ansible.builtin.assert:
    that: covey_role != 'gateway'
    fail_msg: A gateway cannot create a cluster. List a data node or an arbiter before {{ inventory_hostname }} in the inventory.
    quiet: true
  when: covey_founder == inventory_hostname and not covey_cluster_exists

- name: Create the cluster if none exists
  ansible.builtin.command: covey init
  args:
    creates: /etc/covey/secret
  register: covey_init
  when: covey_founder == inventory_hostname and not covey_cluster_exists
