# A green run says that the settings are in force, not that they are written.
- name: Check that no setting requires a restart
  ansible.builtin.command: covey reload --json
  register: covey_reloaded
  changed_when: false
  failed_when: >-
    not covey_cannot_reload and (covey_reloaded.rc != 0 or (covey_reloaded.stdout | from_json).restart | length > 0)

- name: Check that S3 responds at the configured address
  ansible.builtin.uri:
    url: "{{ covey_local_url }}/-/health"
    validate_certs: false # clients ask for another name
    timeout: 5
  register: covey_answer
  until: covey_answer.status == 200
  retries: "{{ covey_wait | int // 5 }}"
  delay: 1
