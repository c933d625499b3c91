- name: Read the current configuration file
  ansible.builtin.command: cat /etc/covey/covey.toml
  register: covey_before
  changed_when: false
  failed_when: false
  check_mode: false

# A box with seeds never founds a cluster, so the one that does gets them when the others are there.
- name: Write the configuration file
  ansible.builtin.template:
    src: covey.toml.j2
    dest: /etc/covey/covey.toml
    owner: covey
    group: covey
    mode: "0640"
    validate: sh -c 'covey --config "$1" status >/dev/null; test $? != 2' validate %s
  vars:
    covey_seeds_now: "{{ covey_seeds if covey_has_seeds or covey_with_seeds | default(false) else [] }}"
  register: covey_toml
