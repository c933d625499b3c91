# Two homes behind NAT each store a full copy. A small rented server is their arbiter, and relays traffic between them.
# A gateway on a GPU machine caches the training data. While it is offline, exclude it from a run with --limit '!gpu'.
all:
  children:
    covey:
      hosts:
        rented:  # listed first, because it creates the cluster and the other nodes connect to it
          ansible_host: covey.example.net
          covey_address: covey.example.net
          covey_zone: rented
          covey_role: arbiter
        berlin:
          covey_zone: berlin
          covey_disks: [{label: covey, path: /mnt/covey}]
        porto:
          covey_zone: porto
          covey_disks: [{label: covey, path: /mnt/covey}]
        gpu:
          covey_zone: berlin
          covey_role: gateway
          covey_cache_dir: /mnt/nvme/covey-cache
          covey_cache_size: 500GB
      vars:
        ansible_user: pi
        covey_package: "{{ inventory_dir }}/covey_0.2.0_{{ covey_architecture }}.deb"
        covey_seeds: ["covey.example.net:3901"]
        covey_settings: {gossip_profile: wan}
        covey_users:
          - {name: me, buckets: [datasets]}
