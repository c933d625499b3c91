argument_specs:
  main:
    short_description: Provide a virtual IP address that fails over between the nodes of a site
    options:
      vip_address:
        type: str
        required: true
        description: >-
          An unused address in the site's network, with its prefix length, such as 192.168.1.50/24. It must be the same on every node of the
          site.
      vip_interface:
        type: str
        description: The interface to assign the address to. Defaults to the interface of the default route.
      vip_router_id:
        type: int
        description: The VRRP router ID, from 1 to 255. It must be unique on the network. Defaults to the last octet of the address.
      vip_url:
        type: str
        description: The URL of the health check that determines whether this node is serving requests.
