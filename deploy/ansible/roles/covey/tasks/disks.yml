# Data disks are found by their label or UUID, whatever the kernel calls them today. One that is missing stops the play. A file
# system is made only where `format` names a device, no disk has the label yet, and the device is blank.
- name: Find the data disks
  ansible.builtin.command:
    argv: [blkid, --cache-file, /dev/null, --output, device, --match-token, "{{ covey_disk_token }}"]
  loop: "{{ covey_disks }}"
  loop_control: &disk
    loop_var: covey_disk
    label: "{{ covey_disk.path }}"
  register: covey_blkid
  changed_when: false
  failed_when: covey_blkid.stdout_lines | default([]) | length > 1
  check_mode: false

- name: Format the disks that have no file system
  ansible.builtin.include_tasks: format.yml
  loop: "{{ covey_blkid.results | rejectattr('stdout') | map(attribute='covey_disk') }}"
  loop_control: *disk

- name: Add the data disks to /etc/fstab
  ansible.builtin.lineinfile:
    path: /etc/fstab
    regexp: '^\S+\s+{{ covey_disk.path | regex_escape }}\s'
    line: "{{ covey_disk_token }} {{ covey_disk.path }} auto noatime,lazytime,nofail 0 2"
    create: true
    mode: "0644"
  loop: "{{ covey_disks }}"
  loop_control: *disk
  register: covey_fstab

- name: Create the mount points
  ansible.builtin.file:
    path: "{{ covey_disk.path }}"
    state: directory
    mode: "0755"
  loop: "{{ covey_disks }}"
  loop_control: *disk

- name: Mount the data disks
  ansible.builtin.shell:
    cmd: mountpoint --quiet "$DISK" || { mount "$DISK" && echo mounted; }
  environment:
    DISK: "{{ covey_disk.path }}"
  loop: "{{ covey_disks }}"
  loop_control: *disk
  register: covey_mount
  changed_when: "'mounted' in covey_mount.stdout"

# While a disk is not mounted this folder is missing, and nothing is written beside the disk.
- name: Create Covey's directories
  ansible.builtin.file:
    path: "{{ item }}"
    state: directory
    owner: covey
    group: covey
    mode: "0700"
  loop: "{{ covey_own_folders }}"
  when: not ansible_check_mode

- name: Enable encryption support on the file systems
  ansible.builtin.shell:
    cmd: |
      [ "$(findmnt --noheadings --output FSTYPE --target "$FOLDER")" = ext4 ] || exit 0
      device=$(findmnt --noheadings --nofsroot --output SOURCE --target "$FOLDER")
      case $(tune2fs -l "$device") in *' encrypt '*) ;; *) tune2fs -O encrypt "$device" && echo changed ;; esac
  environment:
    FOLDER: "{{ item }}"
  loop: "{{ (covey_data_dirs + [covey_meta_dir]) | map('dirname') | unique }}"
  register: covey_features
  changed_when: "'changed' in covey_features.stdout"
  when: covey_encrypts and not ansible_check_mode
