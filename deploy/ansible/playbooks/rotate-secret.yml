# Replaces the cluster secret without downtime, for example after a leak. If a node was stolen, run remove.yml first.
- name: Rotate the cluster secret
  hosts: covey[0]
  become: true
  gather_facts: false
  tasks:
    - name: Distribute a new secret and retire the old one
      ansible.builtin.command: covey secret rotate{{ ' --force' if force | default(false) | bool else '' }}
      register: rotation
      changed_when: true
      timeout: "{{ covey_patience | default(600) }}" # it goes on by itself

    - name: Show the result
      ansible.builtin.debug:
        msg: "{{ rotation.stdout_lines | last }}"

- name: Update the saved directory encryption keys
  hosts: covey
  become: true
  gather_facts: false
  tasks:
    - name: Save the re-encrypted directory keys
      ansible.builtin.include_role:
        name: covey
        tasks_from: keep-folder-key
      when: (covey_settings | default({})).encrypt_folders | default(false) | bool
