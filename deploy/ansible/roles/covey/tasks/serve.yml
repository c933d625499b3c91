# Writes the settings and lets Covey run with them. The box has the cluster's secret.
- name: Copy the certificate
  ansible.builtin.include_tasks: tls.yml
  when: covey_tls_certificate | length > 0

- name: Write the configuration file
  ansible.builtin.include_tasks: settings.yml

- name: Give the service access to the data directories
  ansible.builtin.shell:
    cmd: |
      units() { cat /etc/systemd/system/covey.service.d/* /etc/systemd/system/covey-disk-return.service 2>/dev/null || true; }
      before=$(units)
      covey prepare >&2 || exit
      [ "$before" = "$(units)" ] || echo changed
  register: covey_unit
  changed_when: covey_unit.stdout == 'changed'
  when: not ansible_check_mode

# The disk of a box that is lost, in its heir: what is on it does not have to come from the others.
- name: Rebuild the metadata from existing data
  ansible.builtin.command:
    cmd: runuser --user covey -- covey meta rebuild --node
    removes: "{{ covey_data_dirs | first }}/*"
  register: covey_rebuilt
  changed_when: covey_rebuilt.rc == 0
  failed_when: covey_rebuilt.rc != 0 and 'holds metadata' not in covey_rebuilt.stderr # the disk has that, too: the node is whole
  when: not covey_is_set_up

- name: Start Covey
  ansible.builtin.systemd_service:
    name: covey.service
    enabled: true
    state: started
    daemon_reload: "{{ covey_fstab is changed }}"
  register: covey_started
  when: not ansible_check_mode

- name: Apply the changed settings
  ansible.builtin.include_tasks: changed.yml
  when: covey_started is not changed and not ansible_check_mode

- name: Wait until the node has joined a cluster
  ansible.builtin.command: covey status --json
  register: covey_status
  until: covey_status.rc in [0, 1] and 'cluster' in covey_status.stdout | from_json
  retries: "{{ covey_wait | int }}"
  delay: 1
  changed_when: false
  failed_when: false
  when: not ansible_check_mode

- name: Save the directory encryption key
  ansible.builtin.include_tasks: keep-folder-key.yml
  when: covey_encrypts and not ansible_check_mode

- name: Report why Covey is not running
  when: not ansible_check_mode and covey_status.rc not in [0, 1]
  block:
    - name: Read the last log lines
      ansible.builtin.command: journalctl --identifier=covey --lines=5 --output=cat --no-pager
      register: covey_log
      changed_when: false

    - name: Report the failure
      ansible.builtin.fail:
        msg: "Covey is not running on {{ inventory_hostname }}. Last log lines: {{ covey_log.stdout }}"
