# What follows from the settings and from what the boxes said. Nothing here is to be set.

# For package names that differ between boxes: covey_0.2.0_{{ covey_architecture }}.deb
covey_architecture: "{{ {'x86_64': 'amd64', 'aarch64': 'arm64'}[ansible_facts['architecture']] }}"

# Releases; empty where there is none.
covey_installed: "{{ covey_dpkg.stdout | regex_search('(?<=^installed/).+') | default('', true) }}"
covey_offered: >-
  {{ covey_shown.stdout | regex_search('(?<=\nVersion: ).+') | default('', true) if covey_repository else
     (covey_package | basename).split('_')[1] }}

# Installs the release once more that was there before.
covey_way_back: >-
  apt-get install --yes --allow-downgrades --reinstall
  {{ 'covey=' ~ covey_installed if covey_repository else
     '/var/cache/covey/' ~ (covey_package | basename).replace('_' ~ covey_offered ~ '_', '_' ~ covey_installed ~ '_') }}

# covey_patience, or less where a step has to end earlier.
covey_wait: "{{ covey_patience }}"

# As the node chooses it (docs/guide/console.md). Where `admin_listen` has 3903, that port stays closed.
covey_console_port: >-
  {{ covey_settings.console_listen
     | default(':3904' if covey_settings.admin_listen | default('') is search(':3903$') else ':3903') | split(':') | last }}
# Gossip uses both.
covey_ports: >-
  {{ [covey_s3_port ~ '/tcp', covey_gossip_port ~ '/udp', covey_gossip_port ~ '/tcp', covey_rpc_port ~ '/tcp']
     + ([] if covey_console_port == 'off' else [covey_console_port ~ '/tcp']) }}

covey_disk_token: "{{ 'LABEL=' ~ covey_disk.label if covey_disk.label is defined else 'UUID=' ~ covey_disk.uuid }}"
covey_data_dirs: >-
  {{ covey_disks | map(attribute='path') | map('regex_replace', '/*$', '/covey') | list
     or ['/var/lib/covey/data'] }}
covey_slow_dirs: >-
  {{ covey_disks | selectattr('tier', 'defined') | selectattr('tier', 'eq', 'slow')
     | map(attribute='path') | map('regex_replace', '/*$', '/covey') | list }}
covey_has_cache: "{{ covey_role == 'gateway' and covey_cache_size | length > 0 }}"
# Folders that the package does not know.
covey_own_folders: >-
  {{ (covey_data_dirs + [covey_meta_dir] + ([covey_cache_dir] if covey_has_cache else []))
     | reject('match', '/var/lib/covey/') | list }}

# Names as well: the kernel encrypts the folders, under a key that lies beside the cluster's secret.
covey_encrypts: "{{ covey_settings.encrypt_folders | default(false) | bool }}"
covey_folder_key: "{{ covey_credentials }}/{{ inventory_hostname }}.folders"

# The box that founds the cluster if there is none; empty when a box of this play is set up already.
covey_founder: >-
  {{ '' if ansible_play_hosts | map('extract', hostvars) | selectattr('covey_secret_here.stat.exists') | list
     else ansible_play_hosts | first }}
covey_cluster_exists: >-
  {{ covey_secret_anywhere.results | selectattr('stat', 'defined') | map(attribute='stat.exists') is any }}
covey_is_set_up: "{{ covey_secret_here.stat.exists or covey_init is changed }}"

# A box that can invite others.
covey_host: >-
  {{ covey_hosts.results | rejectattr('unreachable', 'defined') | selectattr('rc', 'in', [0, 1])
     | selectattr('stdout', 'search', '"cluster"') | map(attribute='item') | first | default('') }}

covey_all_settings: >-
  {{ {'name': covey_name, 'zone': covey_zone, 'advertise': covey_address,
      'meta_dir': covey_meta_dir, 'data_dirs': covey_data_dirs, 'secret_file': '/etc/covey/secret',
      's3_listen': '0.0.0.0:' ~ covey_s3_port, 'gossip_listen': '0.0.0.0:' ~ covey_gossip_port,
      'rpc_listen': '0.0.0.0:' ~ covey_rpc_port}
     | combine({'tls_certificate': '/etc/covey/tls.crt', 'tls_key': '/etc/covey/tls.key'} if covey_tls_certificate else {})
     | combine({} if covey_role == 'data' else {'role': covey_role})
     | combine({'cache_dir': covey_cache_dir, 'cache_size': covey_cache_size} if covey_has_cache else {})
     | combine(covey_settings) }}

# Where S3 is: for clients, for a copy of buckets to the machine that runs Ansible, and on the box itself.
covey_scheme: "{{ 'https' if covey_tls_certificate or covey_settings.tls_certificate | default('') else 'http' }}"
covey_region: "{{ covey_settings.region | default('us-east-1') }}"
covey_client_url: >-
  {%- set host = vip_address | default(covey_address) | split('/') | first -%}
  {{ covey_endpoint or covey_scheme ~ '://' ~ ('[' ~ host ~ ']' if ':' in host else host) ~ ':' ~ covey_s3_port }}
covey_client_lines: >-
  {{ ['AWS_ENDPOINT_URL=' ~ covey_client_url, 'AWS_REGION=' ~ covey_region]
     + (['AWS_CA_BUNDLE=' ~ covey_tls_ca | realpath] if covey_tls_ca else []) }}
covey_user_files: >-
  {{ [covey_credentials] | product(covey_users | map(attribute='name')) | map('join', '/') | product(['.env']) | map('join') | select('file') }}
covey_named: "(?m)^AWS_ENDPOINT_URL=https?://(?![0-9.]+:|\\[)" # by a name, not by an address
covey_copy_url: >-
  {%- set box = ansible_host | default(inventory_hostname) -%}
  {%- set host = vip_address | default(box) | split('/') | first if covey_scheme == 'https' else box -%}
  {{ covey_endpoint or covey_scheme ~ '://' ~ ('[' ~ host ~ ']' if ':' in host else host) ~ ':' ~ covey_s3_port }}
covey_local_url: >-
  {{ covey_scheme }}://{{ covey_settings.s3_listen | default('0.0.0.0:' ~ covey_s3_port)
  | replace('0.0.0.0:', '127.0.0.1:') | replace('[::]:', '[::1]:') }}

covey_has_seeds: "{{ covey_before.stdout is search('(?m)^seeds = ') }}"

# A release before `covey reload` restarts for every change.
covey_cannot_reload: "{{ 'no command `reload`' in covey_reloaded.stderr | default('') }}"
covey_needs_restart: >-
  {{ covey_unit_newer.stdout | default('') | length > 0 or
     ((covey_toml is changed) if covey_cannot_reload else
      (covey_reloaded.stdout | default('{}', true) | from_json).restart | default([]) | length > 0) }}

# Of the answer of `covey status --json`. Each is one expression, since older releases of Ansible read every variable that a condition names.
covey_healthy: >-
  {{ covey_status.rc == 0 and not (covey_status.stdout | from_json).layout.changing and
     (covey_status.stdout | from_json).nodes | selectattr('self') | map(attribute='role') | first in ['member', 'gateway'] }}
covey_summary: >-
  {{ (covey_status.stdout | from_json).summary if covey_status.stdout else
     covey_status.stderr | default('`covey status` exited with status ' ~ covey_status.rc, true) }}
# A member that has the name of this box is another one, or this box was taken out. An arbiter or a gateway may wait for a yes.
covey_wants_place: >-
  {{ not ansible_check_mode and
     (covey_status.stdout | from_json).nodes | selectattr('self') | rejectattr('member') | list | length > 0 and
     (covey_role != 'data' or (covey_status.stdout | from_json).nodes
      | selectattr('name', 'equalto', covey_name) | selectattr('role', 'in', ['member', 'out']) | list | length > 0) }}
# This box is a member, and the inventory has the other of the two roles of members for it.
covey_wants_role: >-
  {{ not ansible_check_mode and covey_role != 'gateway' and
     (covey_status.stdout | from_json).nodes | selectattr('self') | selectattr('member') | selectattr('arbiter', 'defined')
     | selectattr('arbiter', 'ne', covey_role == 'arbiter') | list | length > 0 }}
covey_placed: "{{ covey_place.status == 200 or covey_place.json.message | default('') is search('is a (member|gateway) already') }}"
