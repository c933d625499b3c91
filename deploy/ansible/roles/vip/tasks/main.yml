- name: Install keepalived
  ansible.builtin.apt:
    name: [keepalived, curl]
    install_recommends: false

# Boxes that do not hear each other would all take the address. The role covey found out which firewall there is.
- name: Allow VRRP in ufw
  ansible.builtin.command: ufw allow proto vrrp from any comment covey
  register: vip_ufw
  changed_when: "'Skipping' not in vip_ufw.stdout"
  when: "'ufw' in covey_guard.stdout | default('')"

- name: Allow VRRP in firewalld (runtime and permanent)
  ansible.builtin.command: firewall-cmd {{ item }} --add-protocol=vrrp
  loop: ["", --permanent]
  register: vip_firewalld
  changed_when: "'ALREADY_ENABLED' not in vip_firewalld.stderr"
  when: "'firewalld' in covey_guard.stdout | default('')"

- name: Write the keepalived configuration
  ansible.builtin.template:
    src: keepalived.conf.j2
    dest: /etc/keepalived/keepalived.conf
    mode: "0644"
  notify: Reload keepalived

- name: Create the systemd drop-in directories
  ansible.builtin.file:
    path: /etc/systemd/system/{{ item }}.service.d
    state: directory
    mode: "0755"
  loop: [covey, keepalived]

- name: Start keepalived after Covey and stop it before Covey
  ansible.builtin.copy:
    dest: /etc/systemd/system/{{ item.unit }}.service.d/vip.conf
    content: |
      # Written by Ansible.
      [Unit]
      {{ item.text }}
    mode: "0644"
  loop:
    - {unit: covey, text: "Wants=keepalived.service"}
    - {unit: keepalived, text: "PartOf=covey.service\nAfter=covey.service"}
  loop_control:
    label: "{{ item.unit }}"
  register: vip_units

- name: Start keepalived
  ansible.builtin.systemd_service:
    name: keepalived.service
    enabled: true
    state: started
    daemon_reload: "{{ vip_units is changed }}"
  when: not ansible_check_mode

# Ansible does not sync what it writes. Whoever pulls the plug after the playbook would find these files empty.
- name: Flush the configuration files to disk
  ansible.builtin.command: sync --file-system /etc
  changed_when: false
