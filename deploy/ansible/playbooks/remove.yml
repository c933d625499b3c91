# Removes nodes from the cluster, whether online or not: -e box=node4. Their data is first moved to the remaining nodes.
- name: Check the arguments
  ansible.builtin.import_playbook: chosen.yml

- name: Move the data to the remaining nodes
  hosts: covey:!{{ box | default('nobody') }}
  become: true
  gather_facts: false
  tasks:
    - name: Remove the node from the cluster
      ansible.builtin.include_role:
        name: covey
        tasks_from: remove
      loop: "{{ query('ansible.builtin.inventory_hostnames', box) }}"
      loop_control:
        loop_var: covey_leaver
      run_once: true

- name: Stop the removed nodes
  hosts: "{{ box | default('nobody') }}"
  become: true
  gather_facts: false
  ignore_unreachable: true
  tasks:
    - name: Stop Covey and release the virtual IP address
      ansible.builtin.systemd_service:
        name: covey.service
        state: stopped
        enabled: false
