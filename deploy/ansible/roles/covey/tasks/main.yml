# From a bare box to a node of a healthy cluster, in the order in which it is needed.
- name: Check the package
  ansible.builtin.import_tasks: package.yml

- name: Install Covey
  ansible.builtin.include_tasks: install.yml
  when: covey_installed | length == 0

# One box after the other is not this role's work.
- name: Report that a newer release is available
  ansible.builtin.debug:
    msg: "Covey {{ covey_installed }} remains installed; run upgrade.yml to upgrade to {{ covey_offered }}"
  when: covey_installed | length > 0 and covey_offered != covey_installed

- name: Prepare the machine
  ansible.builtin.import_tasks: box.yml

- name: Prepare the disks
  ansible.builtin.import_tasks: disks.yml

- name: Check for an existing cluster
  ansible.builtin.import_tasks: find.yml

- name: Configure and start the nodes that are already set up
  ansible.builtin.include_tasks: serve.yml
  when: covey_is_set_up

- name: Join the cluster
  ansible.builtin.include_tasks: join.yml
  when: not covey_is_set_up and not ansible_check_mode

# The inventory says that this box is the one of that name, and that it belongs to the cluster. The cluster by itself would wait 15 minutes
# for a lost one of that name, unless this one has its address, and for ever for one that was taken out. `covey node add` does this, too, but
# first waits for a change that is under way, however long that takes. It is refused while a lost one answers.
- name: Add this node to the layout, replacing any lost node of the same name
  ansible.builtin.uri:
    url: http://covey/v1/layout/apply
    unix_socket: "{{ covey_meta_dir }}/admin.sock"
    method: POST
    body_format: json
    body:
      add: ["{{ (covey_status.stdout | from_json).self }}"]
      accepted: true
  register: covey_place
  until: covey_placed
  retries: "{{ covey_wait | int // 5 }}"
  delay: 5
  changed_when: covey_place.status == 200
  failed_when: not covey_placed
  when: covey_wants_place

- name: Apply the role specified in the inventory
  ansible.builtin.command: covey layout apply --yes --no-wait
  register: covey_role_taken
  until: covey_role_taken.rc == 0 or 'nothing to change' in covey_role_taken.stderr
  retries: "{{ covey_wait | int // 5 }}"
  delay: 5
  changed_when: covey_role_taken.rc == 0
  failed_when: covey_role_taken.rc != 0 and 'nothing to change' not in covey_role_taken.stderr
  when: covey_wants_role

- name: Wait until the cluster is healthy
  ansible.builtin.include_tasks: healthy.yml
  when: not ansible_check_mode

- name: Configure the seed nodes if none are set
  ansible.builtin.include_tasks: seeds.yml
  when: not ansible_check_mode and covey_seeds | length > 0 and not covey_has_seeds

- name: Check that all settings are in effect
  ansible.builtin.include_tasks: answers.yml
  when: not ansible_check_mode

# Ansible does not sync what it writes. Whoever pulls the plug after the playbook would find these files empty.
- name: Flush the configuration files to disk
  ansible.builtin.command: sync --file-system /etc
  changed_when: false
