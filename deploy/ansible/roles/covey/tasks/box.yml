# What a storage box needs of its system: the right time, open ports, logs that end, and a restart when it hangs.
# A container has the clock of its host.
- name: Set up time synchronization
  when: covey_time_sync and 'container' not in ansible_facts['virtualization_tech_guest']
  block:
    - name: Check for a time synchronization service
      ansible.builtin.command: timedatectl show
      register: covey_clock
      changed_when: false
      check_mode: false

    - name: Install systemd-timesyncd if no time service is installed
      ansible.builtin.apt:
        name: systemd-timesyncd
        install_recommends: false
      when: "'CanNTP=no' in covey_clock.stdout"

    - name: Enable time synchronization
      ansible.builtin.command: timedatectl set-ntp true
      changed_when: true
      when: "'NTP=no' in covey_clock.stdout_lines"

- name: Detect the active firewall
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

- name: Open Covey's ports in firewalld (runtime and permanent)
  ansible.builtin.command: firewall-cmd {{ item }} --add-port={{ covey_ports | join(' --add-port=') }}
  loop: ["", --permanent]
  register: covey_firewalld
  changed_when: covey_firewalld.stderr_lines | length < covey_ports | length
  when: covey_firewall and 'firewalld' in covey_guard.stdout

- name: Create the systemd configuration directories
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

- name: Enable the hardware watchdog
  ansible.builtin.copy:
    dest: /etc/systemd/system.conf.d/covey-watchdog.conf
    content: |
      [Manager]
      RuntimeWatchdogSec={{ covey_watchdog }}
    mode: "0644"
  notify: Reload the systemd manager configuration
  when: covey_watchdog | length > 0
