# Saves the cluster secret, the settings and lists of users, buckets and nodes in `backup` next to the inventory (or -e folder=...).
# `-e buckets=photos,mail` also copies the objects in these buckets, which requires rclone on the control node.
- name: Back up the settings of each node
  hosts: covey
  become: true
  gather_facts: false
  vars: &target
    target: "{{ folder | default(inventory_dir ~ '/backup') }}"
  tasks:
    - name: Create a private backup directory
      ansible.builtin.file:
        path: "{{ target }}"
        state: directory
        mode: "0700"
      delegate_to: localhost
      become: false
      run_once: true

    - name: Fetch covey.toml
      ansible.builtin.fetch:
        src: /etc/covey/covey.toml
        dest: "{{ target }}/{{ inventory_hostname }}.toml"
        flat: true

- name: Back up the cluster secret and the resource listings
  hosts: covey[0]
  become: true
  gather_facts: false
  vars: *target
  tasks:
    - name: Fetch the cluster secret, which is needed to read the data directories
      ansible.builtin.fetch:
        src: /etc/covey/secret
        dest: "{{ target }}/secret"
        flat: true
      no_log: true

    - name: Restrict the permissions of the secret
      ansible.builtin.file:
        path: "{{ target }}/secret"
        mode: "0600"
      delegate_to: localhost
      become: false

    - name: List users, keys, buckets and nodes
      ansible.builtin.command: covey {{ item }} --json
      loop: [user list, key list, bucket list, layout show]
      register: lists
      changed_when: false
      check_mode: false

    - name: Save the listings
      ansible.builtin.copy:
        dest: "{{ target }}/{{ item.item | split | first }}.json"
        content: "{{ item.stdout }}\n"
        mode: "0600"
      loop: "{{ lists.results }}"
      loop_control:
        label: "{{ item.item }}"
      delegate_to: localhost
      become: false

    - name: Copy buckets
      ansible.builtin.include_role:
        name: covey
        tasks_from: copy-buckets
      vars:
        covey_buckets: "{{ buckets | split(',') }}"
        covey_folder: "{{ target }}"
      when: buckets is defined and not ansible_check_mode
