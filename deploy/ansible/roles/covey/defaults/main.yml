# These variables are documented in meta/argument_specs.yml.
covey_group: covey

covey_package: ""
covey_repository: ""
covey_version: ""

covey_name: "{{ inventory_hostname }}"
covey_zone: default
covey_role: data
covey_cache_dir: /var/lib/covey/cache
covey_cache_size: ""
covey_address: >-
  {{ ansible_host if ansible_host | default('') is match('^([0-9.]+|[0-9a-fA-F:]*:[0-9a-fA-F:.]*)$')
     else ansible_facts['default_ipv4']['address'] | default(ansible_facts['default_ipv6']['address']) }}
covey_s3_port: 3900
covey_gossip_port: 3901
covey_rpc_port: 3902
covey_seeds: >-
  {%- set seeds = [] -%}
  {%- for box in groups[covey_group] | difference([inventory_hostname]) | sort -%}
  {%- set other = hostvars[box] -%}
  {%- set host = other.covey_address | default(other.ansible_host) | default(box) -%}
  {%- set _ = seeds.append(host ~ ':' ~ other.covey_gossip_port | default(3901)) -%}
  {%- endfor -%}
  {{ seeds[:8] }}
covey_settings: {}

covey_tls_certificate: ""
covey_tls_key: ""
covey_tls_ca: ""
covey_endpoint: ""

covey_disks: []
covey_meta_dir: /var/lib/covey/meta

covey_time_sync: true
covey_firewall: true
covey_journal_size: 200M
covey_watchdog: 15s

covey_tolerate: 0
covey_users: []
covey_cluster_file: ""
covey_cluster_secrets: {}
covey_credentials: "{{ inventory_dir }}/credentials"

covey_patience: 600
covey_moving: 86400
covey_fewer_copies: false
