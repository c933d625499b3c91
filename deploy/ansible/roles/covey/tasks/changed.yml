# Covey ran already. It is asked, not the task that wrote the settings: an earlier run may have ended between the two.
- name: Reload the settings
  ansible.builtin.command: covey reload --json
  register: covey_reloaded
  until: covey_reloaded.rc != 3 # no answer: it is starting
  retries: 30
  delay: 1
  changed_when: covey_reloaded.rc == 0 and (covey_reloaded.stdout | from_json).taken | length > 0
  failed_when: covey_reloaded.rc not in [0, 3] and not covey_cannot_reload

# Whole seconds would count a unit that was written just before the start as newer.
- name: Check whether the unit has changed since Covey started
  ansible.builtin.shell:
    cmd: find "$UNIT" -newermt "$(systemctl show --timestamp=us+utc --property=ExecMainStartTimestamp --value covey.service)"
  environment:
    UNIT: /etc/systemd/system/covey.service.d/folders.conf
  register: covey_unit_newer
  changed_when: false
  when: covey_own_folders | length > 0

- name: Restart one node at a time
  ansible.builtin.include_tasks: restart.yml
  loop: "{{ ansible_play_hosts }}"
  loop_control:
    loop_var: covey_turn
  when: covey_turn == inventory_hostname and covey_needs_restart
