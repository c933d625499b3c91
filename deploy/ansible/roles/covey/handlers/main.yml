- name: Restart journald
  ansible.builtin.systemd_service:
    name: systemd-journald.service
    state: restarted

- name: Move the journal from RAM to the disk
  ansible.builtin.command: journalctl --flush
  changed_when: true
  listen: Restart journald

- name: Reload the systemd manager configuration
  ansible.builtin.systemd_service:
    daemon_reexec: true
