argument_specs:
  main: &main
    short_description: Install and configure a node of a Covey cluster
    options:
      covey_group:
        type: str
        default: covey
        description: The inventory group that contains all nodes of the cluster.
      covey_package:
        type: path
        default: ""
        description: >-
          The package file on the control node, named covey_VERSION_ARCHITECTURE.deb. If the nodes have different architectures, use {{
          covey_architecture }} in the name.
      covey_repository:
        type: path
        default: ""
        description: The covey.sources file of an apt repository (see deploy/package repo), on the control node. An alternative to covey_package.
      covey_version:
        type: str
        default: ""
        description: The version to install from the repository. Defaults to the latest.
      covey_name:
        type: str
        description: The name of the node in the cluster. Defaults to its inventory name.
      covey_zone:
        type: str
        default: default
        description: The location of the node. Copies are spread across zones, so use one zone per site.
      covey_role:
        type: str
        default: data
        choices: [data, arbiter, gateway]
        description: >-
          An arbiter is a small node that provides the third vote for two data nodes. A gateway only serves S3, and cannot be the first node
          of a new cluster.
      covey_cache_size:
        type: str
        default: ""
        description: The size of a gateway's read cache, such as 200GB. The cache is disabled by default.
      covey_cache_dir:
        type: str
        default: /var/lib/covey/cache
        description: The directory for a gateway's read cache.
      covey_address:
        type: str
        description: >-
          The host name or address at which other nodes reach this node. Defaults to ansible_host if that is an IP address, and otherwise to
          the address of the default route's interface. Behind NAT, the default works if another node accepts incoming connections.
          Alternatively, specify the router's address, and forward covey_gossip_port and covey_rpc_port without changing the port numbers.
      covey_s3_port:
        type: int
        default: 3900
        description: The port for S3 clients.
      covey_gossip_port:
        type: int
        default: 3901
        description: The UDP and TCP port for gossip between nodes. Nodes that share an address need different ports.
      covey_rpc_port:
        type: int
        default: 3902
        description: The port for data transfers between nodes. Nodes that share an address need different ports.
      covey_seeds:
        type: list
        elements: str
        description: The gossip addresses of other nodes. Defaults to the other nodes in the group.
      covey_settings:
        type: dict
        default: {}
        description: >-
          Additional settings for covey.toml, for example memory_cap: 512MiB.
      covey_tls_certificate:
        type: path
        default: ""
        description: >-
          A PEM file on the control node with the certificate and its chain. Enables HTTPS for S3. The certificate must cover the name or
          address that clients use, such as vip_address. Each node can have its own. If a program on the node renews the certificate, set
          tls_certificate and tls_key in covey_settings instead.
      covey_tls_key:
        type: path
        default: ""
        description: A PEM file on the control node with the certificate's private key.
      covey_tls_ca:
        type: path
        default: ""
        description: >-
          The certificate of the issuing CA, on the control node. Required if the control node does not already trust that CA. The files in
          covey_credentials also refer to it.
      covey_endpoint:
        type: str
        default: ""
        description: The S3 URL for clients, such as https://s3.example.net:3900. Defaults to vip_address, or to the first node.
      covey_disks:
        type: list
        default: []
        elements: dict
        description: The data disks. By default, data is stored in /var/lib/covey.
        options:
          label:
            type: str
            description: The label of the file system.
          uuid:
            type: str
            description: The UUID of the file system. An alternative to label.
          path:
            type: path
            required: true
            description: The mount point.
          tier:
            type: str
            choices: [fast, slow]
            description: Slow disks store cold data. The first disk is always fast.
          format:
            type: path
            description: The device to format if no disk has the label. It must be blank.
      covey_meta_dir:
        type: path
        default: /var/lib/covey/meta
        description: The metadata directory. Use the fastest disk.
      covey_time_sync:
        type: bool
        default: true
        description: Whether to install and enable a time synchronization service if none is active.
      covey_firewall:
        type: bool
        default: true
        description: Whether to open Covey's ports in ufw or firewalld, if either is active.
      covey_journal_size:
        type: str
        default: 200M
        description: The size limit of the systemd journal, which is also made persistent. If empty, the journal is not configured.
      covey_watchdog:
        type: str
        default: 15s
        description: The timeout after which the hardware watchdog reboots a hung machine. If empty, the watchdog is not configured.
      covey_users: &users
        type: list
        default: []
        elements: dict
        description: The S3 users to create.
        options:
          name:
            type: str
            required: true
            description: The user's name.
          buckets:
            type: list
            elements: str
            description: The buckets to create for this user.
      covey_tolerate:
        type: int
        default: 0
        choices: [0, 1, 2]
        description: How many nodes may fail at once. 2 requires five data nodes, and 0 leaves the setting unchanged.
      covey_cluster_file:
        type: str
        default: ""
        description: A file for `covey apply`, on the control node.
      covey_cluster_secrets:
        type: dict
        default: {}
        description: The secrets that the cluster file refers to as { file = "NAME" }, keyed by NAME.
      covey_credentials:
        type: path
        description: The directory on the control node in which each user's access key is saved.
      covey_patience:
        type: int
        default: 600
        description: How many seconds to wait for the cluster to become healthy.
      covey_moving:
        type: int
        default: 86400
        description: How many seconds remove.yml waits for a node's data to be moved. The cluster continues moving it after a timeout.
      covey_fewer_copies:
        type: bool
        default: false
        description: Whether remove.yml may remove a node even if that reduces the number of copies or nearly fills a disk.
  users: *main
