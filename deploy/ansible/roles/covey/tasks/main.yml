# From a bare box to a node of a healthy cluster, in the order in which it is needed.
- name: Look at the package
  ansible.builtin.import_tasks: package.yml

- name: Install Covey
  ansible.builtin.include_tasks: install.yml
  when: covey_installed | length == 0

# One box after the other is not this role's work.
- name: Say that there is a newer release
  ansible.builtin.debug:
    msg: "{{ covey_installed }} stays installed; for {{ covey_offered }} run upgrade.yml"
  when: covey_installed | length > 0 and covey_offered != covey_installed

- name: Prepare the box
  ansible.builtin.import_tasks: box.yml

- name: Prepare the disks
  ansible.builtin.import_tasks: disks.yml

- name: Look whether there is a cluster
  ansible.builtin.import_tasks: find.yml

- name: Serve, where the box is set up already or founds the cluster
  ansible.builtin.include_tasks: serve.yml
  when: covey_is_set_up

- name: Join the others
  ansible.builtin.include_tasks: join.yml
  when: not covey_is_set_up and not ansible_check_mode

# The inventory says that this box is the one of that name, and that it belongs to the cluster. The cluster by itself would wait 15 minutes
# for a lost one of that name, unless this one has its address, and for ever for one that was taken out. `covey node add` does this, too, but
# first waits for a change that is under way, however long that takes. It is refused while a lost one answers.
- name: Take the place of a lost box, or that which this one had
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

- name: Take the role that the inventory names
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

- name: Tell the founder where the others are
  ansible.builtin.include_tasks: seeds.yml
  when: not ansible_check_mode and covey_seeds | length > 0 and not covey_has_seeds

- name: Look whether all settings are in force
  ansible.builtin.include_tasks: answers.yml
  when: not ansible_check_mode

# Ansible does not sync what it writes. Whoever pulls the plug after the playbook would find these files empty.
- name: Write the settings to the disk
  ansible.builtin.command: sync --file-system /etc
  changed_when: false
