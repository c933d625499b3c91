# Beside the users' keys: without it a data disk can't be read in another box. It is sealed by the cluster's secret.
- name: Fetch the key for the encrypted directories
  ansible.builtin.fetch:
    src: /etc/covey/secret.folders
    dest: "{{ covey_folder_key }}"
    flat: true
