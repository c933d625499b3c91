# Three nodes at home. `ansible-playbook -i hosts.yml covey.cluster.site`
all:
  children:
    covey:
      hosts:
        node1: {ansible_host: 192.168.1.11}
        node2: {ansible_host: 192.168.1.12}
        node3: {ansible_host: 192.168.1.13}
      vars:
        ansible_user: pi
        covey_package: "{{ inventory_dir }}/covey_0.2.0_{{ covey_architecture }}.deb"
        # Each node stores its data on a USB disk. The device is formatted only if it is blank and no disk has this label.
        covey_disks:
          - {label: covey-data, path: /srv/covey, format: /dev/sda}
        covey_users:
          - {name: me, buckets: [photos]}
        # Clients use this address, which moves to a healthy node. Exclude it from your router's DHCP range.
        vip_address: 192.168.1.50/24
