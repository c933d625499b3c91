# No disk has the label of `covey_disk`.
- name: Fail if no device is specified for formatting
  ansible.builtin.assert:
    that: covey_disk.format is defined and covey_disk.label is defined
    fail_msg: >-
      {{ inventory_hostname }} has no disk with {{ covey_disk_token }}. Connect the disk. To format a new one, set its `label` and
      specify the device, for example `format: /dev/sda`.
    quiet: true

- name: Check for existing data on {{ covey_disk.format }}
  ansible.builtin.command: wipefs --no-act --output TYPE,LABEL,UUID {{ covey_disk.format }}
  register: covey_signatures
  changed_when: false
  check_mode: false

- name: Fail if the device is not blank
  ansible.builtin.assert:
    that: not covey_signatures.stdout
    fail_msg: >-
      {{ covey_disk.format }} on {{ inventory_hostname }} was not formatted because it is not blank: {{ covey_signatures.stdout }}.
      If you are sure that its data is no longer needed, erase it with `wipefs --all {{ covey_disk.format }}`.
    quiet: true

- name: Create a file system on {{ covey_disk.format }}
  ansible.builtin.command: mkfs.ext4 -q -m 0{{ ' -O encrypt' if covey_encrypts else '' }} -L {{ covey_disk.label }} {{ covey_disk.format }}
  changed_when: true
