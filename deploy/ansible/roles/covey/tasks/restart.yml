# Restarts Covey on this box when the others can do without it, and waits until it is back.
- name: Check that this node can be stopped safely
  ansible.builtin.include_tasks: check.yml

- name: Restart Covey
  ansible.builtin.systemd_service:
    name: covey.service
    state: restarted
    daemon_reload: true

- name: Wait until the cluster is healthy
  ansible.builtin.include_tasks: healthy.yml
