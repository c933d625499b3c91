# What a storage box needs of its system: the right time, open ports, logs that end, and a restart when it hangs.
# A container has the clock of its host.
- name: See to the clock
  when: covey_time_sync and 'container' not in ansible_facts['virtualization_tech_guest']
  block:
    - name: Ask who sets it
      ansible.builtin.command: timedatectl show
      register: covey_clock
      changed_when: false
      check_mode: false

    - name: Install a service for that, where there is none
      ansible.builtin.apt:
        name: systemd-timesyncd
        install_recommends: false
      when: "'CanNTP=no' in covey_clock.stdout"

    - name: Let it run
      ansible.builtin.command: timedatectl set-ntp true
      changed_when: true
      when: "'NTP=no' in covey_clock.stdout_lines"

- name: Look for a firewall
  ansible.builtin.shell: |
    case $(ufw status 2>/dev/null) in *'Status: active'*) echo ufw ;; esac
    if firewall-cmd --state >/dev/null 2>&1; then echo firewalld; fi
  register: covey_guard
  changed_when: false
  check_mode: false
  when: covey_firewall

- name: Open Covey's ports in ufw
  ansible.builtin.command: ufw allow {{ item }} comment covey
  loop: "{{ covey_ports }}"
  register: covey_ufw
  changed_when: "'Skipping' not in covey_ufw.stdout"
  when: covey_firewall and 'ufw' in covey_guard.stdout

- name: Open Covey's ports in firewalld, now and for good
  ansible.builtin.command: firewall-cmd {{ item }} --add-port={{ covey_ports | join(' --add-port=') }}
  loop: ["", --permanent]
  register: covey_firewalld
  changed_when: covey_firewalld.stderr_lines | length < covey_ports | length
  when: covey_firewall and 'firewalld' in covey_guard.stdout

- name: Make folders for settings of systemd
  ansible.builtin.file:
    path: "/etc/systemd/{{ item }}"
    state: directory
    mode: "0755"
  loop: [journald.conf.d, system.conf.d]

- name: Keep the journal on disk, with a size limit
  ansible.builtin.copy:
    dest: /etc/systemd/journald.conf.d/covey.conf
    content: |
      [Journal]
      Storage=persistent
      SystemMaxUse={{ covey_journal_size }}
    mode: "0644"
  notify: Restart journald
  when: covey_journal_size | length > 0

- name: Let the hardware watchdog restart a box that hangs
  ansible.builtin.copy:
    dest: /etc/systemd/system.conf.d/covey-watchdog.conf
    content: |
      [Manager]
      RuntimeWatchdogSec={{ covey_watchdog }}
    mode: "0644"
  notify: Reload systemd's own settings
  when: covey_watchdog | length > 0
