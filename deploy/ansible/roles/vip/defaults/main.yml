# These variables are documented in meta/argument_specs.yml.
vip_interface: "{{ ansible_facts['default_ipv4']['interface'] }}"
vip_router_id: "{{ vip_address | split('/') | first | split('.') | last }}"
vip_url: "{{ covey_local_url | default('http://127.0.0.1:3900') }}/-/health"
