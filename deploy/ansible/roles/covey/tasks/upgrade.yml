# Another release on this box, and back to the old one if the cluster is not healthy with it.
- name: Check the package
  ansible.builtin.include_tasks: package.yml

- name: Upgrade Covey
  when: covey_offered != covey_installed and not ansible_check_mode
  block:
    - name: Check that a rollback is possible
      ansible.builtin.command: "{{ covey_way_back }} --simulate"
      register: covey_back
      changed_when: false
      failed_when: false

    - name: Fail if a rollback is not possible
      ansible.builtin.assert:
        that: covey_back.rc == 0
        fail_msg: >-
          {{ inventory_hostname }} could not roll back to Covey {{ covey_installed }} if the upgrade failed. Add that package to
          {{ 'the repository' if covey_repository else '/var/cache/covey on that node' }}. apt reported: {{ covey_back.stderr }}
        quiet: true

    - name: Check that this node can be stopped safely
      ansible.builtin.include_tasks: check.yml

    - name: Install and verify the new release
      block:
        - name: Install the new release
          ansible.builtin.include_tasks: install.yml

        # Ten minutes after the last box got it, an older release may not be able to take its place again (docs/internals/adr/0012-levels.md).
        - name: Wait until the cluster is healthy
          ansible.builtin.include_tasks: healthy.yml
          vars:
            covey_wait: "{{ [covey_patience | int, 300] | min }}"

        - name: Delete the old packages
          ansible.builtin.command:
            argv: [find, /var/cache/covey, -name, covey_*.deb, "!", -name, "covey_{{ covey_offered }}_*", -delete]
          changed_when: true
          when: covey_repository | length == 0
      rescue:
        - name: Roll back to the previous release
          ansible.builtin.command: "{{ covey_way_back }}"
          changed_when: true

        - name: Wait until the cluster is healthy after the rollback
          ansible.builtin.include_tasks: wait.yml

        - name: Report the failure
          ansible.builtin.fail:
            msg: >-
              {{ inventory_hostname }} was rolled back to Covey {{ covey_installed }}, and the remaining nodes were not upgraded.
              Cluster status: {{ covey_summary }}. Error with {{ covey_offered }}: {{ ansible_failed_result.msg | default('see above') }}
