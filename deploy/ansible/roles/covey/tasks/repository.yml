- name: Add the repository
  ansible.builtin.copy:
    src: "{{ covey_repository }}"
    dest: /etc/apt/sources.list.d/covey.sources
    mode: "0644"
  register: covey_sources

- name: Update the package index
  ansible.builtin.apt:
    update_cache: true
    cache_valid_time: "{{ 0 if covey_sources is changed else 3600 }}"
  changed_when: false

- name: Get the available version
  ansible.builtin.command: apt-cache show --no-all-versions covey{{ '=' if covey_version }}{{ covey_version }}
  register: covey_shown
  changed_when: false
  failed_when: covey_shown.rc != 0 and not ansible_check_mode
  check_mode: false
