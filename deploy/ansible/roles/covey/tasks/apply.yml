# Applies covey_cluster_file. Runs on one box. The secrets reach it as files in memory, never on a command line.
- name: Apply the cluster file
  vars:
    covey_apply_source: "{{ lookup('ansible.builtin.first_found', ['files/' ~ covey_cluster_file, covey_cluster_file]) }}"
    covey_apply_reference: (?i)\{\s*file\s*=\s*["']([^"']+)["']
    covey_apply_given: "{{ covey_cluster_secrets | list }}"
  block:
    - name: Create a private directory for the cluster file
      ansible.builtin.tempfile:
        state: directory
        path: /run
        prefix: covey-apply-
      register: covey_apply_folder
      changed_when: false
      check_mode: false

    - name: Copy the cluster file
      ansible.builtin.copy:
        src: "{{ covey_apply_source }}"
        dest: "{{ covey_apply_folder.path }}/{{ covey_cluster_file | basename }}"
        mode: "0600"
      changed_when: false
      check_mode: false
      diff: false

    - name: Copy the secrets for the cluster file
      ansible.builtin.copy:
        content: "{{ item.value }}"
        dest: "{{ covey_apply_folder.path }}/{{ item.key | replace('/', '%2F') }}"
        mode: "0600"
      loop: "{{ covey_cluster_secrets | dict2items }}"
      changed_when: false
      check_mode: false
      no_log: true

    - name: Check which referenced files exist on the node
      ansible.builtin.stat:
        path: "{{ [covey_apply_folder.path, item] | path_join }}"
        get_checksum: false
      loop: "{{ lookup('ansible.builtin.file', covey_apply_source) | regex_findall(covey_apply_reference) | difference(covey_apply_given) }}"
      register: covey_apply_found

    - name: Copy the missing files from the control node
      vars:
        covey_apply_local: "{{ [covey_apply_source | dirname, item] | path_join }}"
      ansible.builtin.copy:
        src: "{{ covey_apply_local }}"
        dest: "{{ covey_apply_folder.path }}/{{ item | replace('/', '%2F') }}"
        mode: "0600"
      loop: "{{ covey_apply_found.results | rejectattr('stat.exists') | map(attribute='item') }}"
      when: covey_apply_local is file
      register: covey_apply_copied
      changed_when: false
      check_mode: false
      diff: false

    # The copies have flat names, so that no path such as ../secrets/key leaves the private folder.
    - name: Update the paths in the cluster file
      ansible.builtin.replace:
        path: "{{ covey_apply_folder.path }}/{{ covey_cluster_file | basename }}"
        regexp: (\{\s*(?i:file)\s*=\s*["']){{ item | regex_escape }}(?=["'])
        replace: \g<1>{{ item | replace('/', '%2F') }}
      loop: "{{ (covey_apply_given + covey_apply_copied.results | reject('skipped') | map(attribute='item') | list) | select('search', '/') }}"
      changed_when: false
      check_mode: false
      diff: false

    # A check of bare boxes finds no node to ask. Only a mistake in the file fails it.
    - name: Run covey apply
      ansible.builtin.command:
        argv: "{{ ['covey', 'apply', '--json', './' ~ covey_cluster_file | basename] + ['--check'] * ansible_check_mode }}"
        chdir: "{{ covey_apply_folder.path }}"
      register: covey_applied
      changed_when: covey_applied.rc == 0 and (covey_applied.stdout | from_json).steps | length > 0
      failed_when: covey_applied.rc != 0 and (not ansible_check_mode or 'nothing was changed' in covey_applied.stderr | default(''))
      check_mode: false
  always:
    - name: Remove the private directory
      ansible.builtin.file:
        path: "{{ covey_apply_folder.path }}"
        state: absent
      when: covey_apply_folder.path is defined
      changed_when: false
      check_mode: false
