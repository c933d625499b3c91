argument_specs:
  main: &main
    short_description: A node of a Covey cluster, from the package to a healthy cluster
    options:
      covey_group:
        type: str
        default: covey
        description: The inventory's group of all boxes of the cluster.
      covey_package:
        type: path
        default: ""
        description: >-
          The package, a file covey_VERSION_ARCHITECTURE.deb on the machine that runs Ansible. For boxes of both kinds write
          {{ covey_architecture }} in its name.
      covey_repository:
        type: path
        default: ""
        description: Or the file covey.sources of an apt repository that has it (deploy/package repo), on the machine that runs Ansible.
      covey_version:
        type: str
        default: ""
        description: The release to take from the repository. By default the newest.
      covey_name:
        type: str
        description: The box's name in the cluster. By default as in the inventory.
      covey_zone:
        type: str
        default: default
        description: Where the box stands. Copies are spread over zones, so give each site its own.
      covey_role:
        type: str
        default: data
        choices: [data, arbiter, gateway]
        description: >-
          An arbiter is a small box that votes beside two data nodes. A gateway only serves S3, and cannot be the first box of a new cluster.
      covey_cache_size:
        type: str
        default: ""
        description: How much a gateway keeps of what it has read, such as 200GB. By default nothing.
      covey_cache_dir:
        type: str
        default: /var/lib/covey/cache
        description: Where it keeps that.
      covey_address:
        type: str
        description: >-
          The name or address at which the other boxes reach this one. By default ansible_host, else the address of its default route.
          Behind NAT the default works, if another box can be dialled.
          Or name the router, which then passes covey_gossip_port and covey_rpc_port on without changing them.
      covey_s3_port:
        type: int
        default: 3900
        description: Where this box serves clients.
      covey_gossip_port:
        type: int
        default: 3901
        description: Where it listens to the others, by UDP and TCP. Boxes behind one address need ports of their own.
      covey_rpc_port:
        type: int
        default: 3902
        description: Where others bring and fetch data. Boxes behind one address need ports of their own.
      covey_seeds:
        type: list
        elements: str
        description: Gossip addresses of other boxes. By default those of the group.
      covey_settings:
        type: dict
        default: {}
        description: "More settings for covey.toml, for example memory_cap: 512MiB."
      covey_tls_certificate:
        type: path
        default: ""
        description: >-
          A PEM file on the machine that runs Ansible, with its chain: S3 is served by HTTPS then. It has to name what clients call, such as
          vip_address. Each box may have its own. Where a program on the box renews it, set tls_certificate and tls_key in covey_settings instead.
      covey_tls_key:
        type: path
        default: ""
        description: The key of this certificate, a PEM file on the machine that runs Ansible.
      covey_tls_ca:
        type: path
        default: ""
        description: >-
          The certificate of the CA that signed it, on the machine that runs Ansible, where its system does not trust that CA. The files in
          covey_credentials name it, too.
      covey_endpoint:
        type: str
        default: ""
        description: >-
          Where clients find S3, such as https://s3.example.net:3900. By default vip_address, or the first box.
      covey_disks:
        type: list
        default: []
        elements: dict
        description: Data disks. By default data stands in /var/lib/covey.
        options:
          label:
            type: str
            description: The label of its file system.
          uuid:
            type: str
            description: Or its UUID.
          path:
            type: path
            required: true
            description: Where it is mounted.
          tier:
            type: str
            choices: [fast, slow]
            description: A slow disk takes what is cold. The first disk is always fast.
          format:
            type: path
            description: The device that may be formatted when no disk has the label. It must be blank.
      covey_meta_dir:
        type: path
        default: /var/lib/covey/meta
        description: The folder for metadata. Use the fastest disk.
      covey_time_sync:
        type: bool
        default: true
        description: Sees to it that a service sets the clock.
      covey_firewall:
        type: bool
        default: true
        description: Opens the ports in ufw or firewalld, where one of them is active.
      covey_journal_size:
        type: str
        default: 200M
        description: The size limit of systemd's journal, which is also made persistent. Empty leaves the journal alone.
      covey_watchdog:
        type: str
        default: 15s
        description: After how long the hardware restarts a box that hangs. Empty leaves it alone.
      covey_users: &users
        type: list
        default: []
        elements: dict
        description: S3 users to be made.
        options:
          name:
            type: str
            required: true
            description: The user's name.
          buckets:
            type: list
            elements: str
            description: Buckets that are made for this user.
      covey_cluster_file:
        type: str
        default: ""
        description: A file for `covey apply`, on the machine that runs Ansible.
      covey_cluster_secrets:
        type: dict
        default: {}
        description: The secrets that this file refers to as { file = "NAME" }, by NAME.
      covey_credentials:
        type: path
        description: The folder on the machine that runs Ansible which gets a file of access keys for each user.
      covey_patience:
        type: int
        default: 600
        description: How many seconds the cluster may take to be healthy.
      covey_moving:
        type: int
        default: 86400
        description: How many seconds remove.yml waits for the data of a box to reach the others. The cluster goes on moving it after that.
      covey_fewer_copies:
        type: bool
        default: false
        description: Whether remove.yml may take out a box although fewer copies remain then, or a disk gets nearly full.
  users: *main
