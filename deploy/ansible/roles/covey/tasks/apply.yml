# Applies covey_cluster_file. Runs on one box. The secrets reach it as files in memory, never on a command line.
- name: Apply the cluster file
  block:
    - name: Make a private folder for the cluster file
      ansible.builtin.tempfile:
        state: directory
        path: /run
        prefix: covey-apply-
      register: covey_apply_folder
      changed_when: false
      check_mode: false

    - name: Copy the cluster file
      ansible.builtin.copy:
        src: "{{ covey_cluster_file }}"
        dest: "{{ covey_apply_folder.path }}/{{ covey_cluster_file | basename }}"
        mode: "0600"
      changed_when: false
      check_mode: false
      diff: false

    - name: Copy its secrets
      ansible.builtin.copy:
        content: "{{ item.value }}"
        dest: "{{ covey_apply_folder.path }}/{{ item.key }}"
        mode: "0600"
      loop: "{{ covey_cluster_secrets | dict2items }}"
      changed_when: false
      check_mode: false
      no_log: true

    # A check of bare boxes finds no node to ask. Only a mistake in the file fails it.
    - name: Bring the cluster to what the file says
      ansible.builtin.command:
        argv: "{{ ['covey', 'apply', '--json', './' ~ covey_cluster_file | basename] + ['--check'] * ansible_check_mode }}"
        chdir: "{{ covey_apply_folder.path }}"
      register: covey_applied
      changed_when: covey_applied.rc == 0 and (covey_applied.stdout | from_json).steps | length > 0
      failed_when: covey_applied.rc != 0 and (not ansible_check_mode or 'nothing was changed' in covey_applied.stderr | default(''))
      check_mode: false
  always:
    - name: Remove the cluster file's folder
      ansible.builtin.file:
        path: "{{ covey_apply_folder.path }}"
        state: absent
      when: covey_apply_folder.path is defined
      changed_when: false
      check_mode: false
