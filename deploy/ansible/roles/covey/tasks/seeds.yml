# A box with seeds never founds a cluster. So the founder gets them now: should it be set up anew, it looks for the others.
- name: Write the configuration file, including the seed nodes
  ansible.builtin.include_tasks: settings.yml
  vars:
    covey_with_seeds: true

- name: Reload Covey
  ansible.builtin.systemd_service:
    name: covey.service
    state: reloaded
