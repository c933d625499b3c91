# Two homes behind NAT keep a copy of everything each. The smallest rented server votes as their arbiter, and relays between them.
# A gateway beside a GPU caches the training data, and may be off: leave it out of a run with --limit '!gpu'.
all:
  children:
    covey:
      hosts:
        rented:  # first, since it founds the cluster and the others dial it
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
