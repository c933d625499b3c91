# Installs the release that is offered. Where the service runs, the package starts it again.
- name: Install Covey from the repository
  ansible.builtin.apt:
    name: covey={{ covey_offered }}
    install_recommends: false
  when: covey_repository | length > 0

- name: Install Covey from a file
  when: covey_repository | length == 0
  block:
    - name: Create the package directory
      ansible.builtin.file:
        path: /var/cache/covey
        state: directory
        mode: "0755"

    # It stays there: upgrade.yml goes back to it.
    - name: Copy the package
      ansible.builtin.copy:
        src: "{{ covey_package }}"
        dest: /var/cache/covey/
        mode: "0644"

    - name: Install the package
      ansible.builtin.apt:
        deb: /var/cache/covey/{{ covey_package | basename }}
        install_recommends: false
      when: not ansible_check_mode
