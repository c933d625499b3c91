# Five nodes at three sites, each behind a router with one public address. Copies are spread across the sites, so any one site can be lost.
#
# Each router forwards covey_gossip_port (UDP and TCP) and covey_rpc_port (TCP) to its nodes without changing the port numbers, so nodes
# behind the same address need different ports. One site can omit port forwarding; its nodes then use outgoing connections.
# covey_address can be a host name. S3 is not forwarded, because clients use the address of their own site.
all:
  children:
    covey:
      children:
        berlin:
          hosts:
            berlin1: {ansible_port: 2201, covey_gossip_port: 3901, covey_rpc_port: 3902}
            berlin2: {ansible_port: 2202, covey_gossip_port: 3911, covey_rpc_port: 3912}
          vars:
            ansible_host: berlin.example.net
            covey_zone: berlin
            covey_address: 192.0.2.10
            vip_address: 192.168.1.50/24
        porto:
          hosts:
            porto1: {ansible_port: 2201, covey_gossip_port: 3901, covey_rpc_port: 3902}
            porto2: {ansible_port: 2202, covey_gossip_port: 3911, covey_rpc_port: 3912}
          vars:
            ansible_host: porto.example.net
            covey_zone: porto
            covey_address: 198.51.100.20
            vip_address: 192.168.178.50/24
        attic:
          hosts:
            attic1: {}
          vars:
            ansible_host: attic.example.net
            covey_zone: attic
            covey_address: 203.0.113.30
      vars:
        ansible_user: pi
        covey_package: "{{ inventory_dir }}/covey_0.2.0_{{ covey_architecture }}.deb"
        # Any nodes that are always online. The default is the other nodes of the group.
        covey_seeds: ["192.0.2.10:3901", "198.51.100.20:3901", "203.0.113.30:3901"]
        covey_settings: {gossip_profile: wan}
        covey_users:
          - {name: me, buckets: [photos]}
