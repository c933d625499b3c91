# Finds out whether this box is set up: has its settings and the cluster's secret. Where no box is, the first one founds the cluster.
- name: Look whether this box is set up
  ansible.builtin.stat:
    path: /etc/covey/secret
  register: covey_secret_here

- name: Look at all boxes of the group, where none of this play is
  ansible.builtin.stat:
    path: /etc/covey/secret
  delegate_to: "{{ item }}"
  loop: "{{ groups[covey_group] }}"
  ignore_unreachable: true
  register: covey_secret_anywhere
  when: covey_founder == inventory_hostname

- name: Stop where none is, and some do not answer
  ansible.builtin.assert:
    that: covey_cluster_exists or covey_silent | length == 0
    fail_msg: >-
      No box that answers is set up, and these do not answer: {{ covey_silent | join(', ') }}. Is the cluster there?
      So that no second one begins, nothing is founded: start them, or take them out of the inventory.
    quiet: true
  vars:
    covey_silent: "{{ covey_secret_anywhere.results | selectattr('unreachable', 'defined') | map(attribute='item') }}"
  when: covey_founder == inventory_hostname

- name: Stop where a gateway would have to found the cluster
  ansible.builtin.assert:
    that: covey_role != 'gateway'
    fail_msg: The first box of the play founds the cluster, and a gateway cannot. Put another box before {{ inventory_hostname }} in the inventory.
    quiet: true
  when: covey_founder == inventory_hostname and not covey_cluster_exists

- name: Found the cluster, where there is none
  ansible.builtin.command: covey init
  args:
    creates: /etc/covey/secret
  register: covey_init
  when: covey_founder == inventory_hostname and not covey_cluster_exists
