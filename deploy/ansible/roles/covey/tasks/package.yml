# Finds out which release is installed and which is offered, and has the package at hand. Installs nothing.
- name: Get the installed version
  ansible.builtin.command: dpkg-query --show --showformat=${db:Status-Status}/${Version} covey
  register: covey_dpkg
  changed_when: false
  failed_when: false
  check_mode: false

- name: Check the repository
  ansible.builtin.include_tasks: repository.yml
  when: covey_repository | length > 0

- name: Check the package
  ansible.builtin.assert:
    that: covey_package is match('(.*/)?covey_[^_/]+_[^_/]+\\.deb$')
    fail_msg: >-
      covey_package must be a file named covey_VERSION_ARCHITECTURE.deb, not "{{ covey_package }}". Alternatively, set covey_repository.
    quiet: true
  when: covey_repository | length == 0

- name: Compare the installed and available versions
  ansible.builtin.command: dpkg --compare-versions {{ covey_offered }} ge {{ covey_installed }}
  register: covey_newer
  changed_when: false
  failed_when: false
  check_mode: false
  when: covey_installed | length > 0 and covey_offered != covey_installed

- name: Refuse to downgrade
  ansible.builtin.assert:
    that: covey_newer.rc | default(0) == 0
    fail_msg: >-
      Cannot downgrade Covey from {{ covey_installed }} to {{ covey_offered }}, because an older release may be unable to read
      the stored data. Use {{ covey_installed }} or later.
    quiet: true
