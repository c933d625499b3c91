# Five boxes at three sites, each behind a router with one public address. Copies are spread over the sites, so any one of them may burn down.
#
# Each router passes on to each of its boxes, with the numbers unchanged: covey_gossip_port (UDP and TCP) and covey_rpc_port (TCP). So boxes
# behind the same address have ports of their own. One site may do without these: its boxes then dial out.
# covey_address may be a name. S3 is not passed on: clients use the address of their own site.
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
        # Of any boxes that are always there; by default of all.
        covey_seeds: ["192.0.2.10:3901", "198.51.100.20:3901", "203.0.113.30:3901"]
        covey_settings: {gossip_profile: wan}
        covey_users:
          - {name: me, buckets: [photos]}
