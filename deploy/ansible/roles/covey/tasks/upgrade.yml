# Another release on this box, and back to the old one if the cluster is not healthy with it.
- name: Look at the package
  ansible.builtin.include_tasks: package.yml

- name: Change the release
  when: covey_offered != covey_installed and not ansible_check_mode
  block:
    - name: Look whether there is a way back
      ansible.builtin.command: "{{ covey_way_back }} --simulate"
      register: covey_back
      changed_when: false
      failed_when: false

    - name: Stop where there is none
      ansible.builtin.assert:
        that: covey_back.rc == 0
        fail_msg: >-
          {{ inventory_hostname }} could not get Covey {{ covey_installed }} back, should the new release fail. Put its package into
          {{ 'the repository' if covey_repository else '/var/cache/covey there' }}. apt says: {{ covey_back.stderr }}
        quiet: true

    - name: Ask whether the others can do without this box
      ansible.builtin.include_tasks: check.yml

    - name: Install and look
      block:
        - name: Install the new release
          ansible.builtin.include_tasks: install.yml

        # Ten minutes after the last box got it, an older release may not be able to take its place again (docs/internals/adr/0012-levels.md).
        - name: Wait until the cluster is healthy
          ansible.builtin.include_tasks: healthy.yml
          vars:
            covey_wait: "{{ [covey_patience | int, 300] | min }}"

        - name: Forget the packages before
          ansible.builtin.command:
            argv: [find, /var/cache/covey, -name, covey_*.deb, "!", -name, "covey_{{ covey_offered }}_*", -delete]
          changed_when: true
          when: covey_repository | length == 0
      rescue:
        - name: Go back to the old release
          ansible.builtin.command: "{{ covey_way_back }}"
          changed_when: true

        - name: Wait until the cluster is healthy with it
          ansible.builtin.include_tasks: wait.yml

        - name: Stop here
          ansible.builtin.fail:
            msg: >-
              {{ inventory_hostname }} has Covey {{ covey_installed }} again, and the cluster says: {{ covey_summary }}. With
              {{ covey_offered }}: {{ ansible_failed_result.msg | default('see above') }} The boxes after it were not touched.
