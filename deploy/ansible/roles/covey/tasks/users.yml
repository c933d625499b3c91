# Makes the users of covey_users who do not exist yet, and their buckets, then applies the cluster file and covey_tolerate. Runs on one box.
- name: List the users
  ansible.builtin.command: covey user list --json
  register: covey_known
  changed_when: false
  check_mode: false
  failed_when: covey_known.rc != 0 and not ansible_check_mode

- name: Create users
  ansible.builtin.include_tasks: user.yml
  loop: "{{ covey_users | rejectattr('name', 'in', covey_known.stdout | default('[]', true) | from_json | map(attribute='name')) }}"
  loop_control:
    loop_var: covey_user
    label: "{{ covey_user.name }}"
  when: not ansible_check_mode

# The address, TLS and the region may have changed since. A name that somebody wrote there stays.
- name: Update the endpoint in the credentials files
  ansible.builtin.lineinfile:
    path: "{{ item.0 }}"
    regexp: "^{{ item.1.split('=') | first }}="
    line: "{{ item.1 }}"
  loop: "{{ covey_user_files | product(covey_client_lines) }}"
  loop_control:
    label: "{{ item.0 | basename }}: {{ item.1 }}"
  when: not (item.1 is match('AWS_ENDPOINT_URL=') and covey_endpoint | length == 0 and lookup('ansible.builtin.file', item.0) is search(covey_named))
  delegate_to: localhost
  become: false

# A name with another port may be a proxy's, and keeps its scheme.
- name: Switch host name endpoints to HTTPS
  ansible.builtin.replace:
    path: "{{ item }}"
    regexp: "^AWS_ENDPOINT_URL=http://(?=[^/:]+:{{ covey_s3_port }}/?$)"
    replace: AWS_ENDPOINT_URL=https://
  loop: "{{ covey_user_files }}"
  when: covey_scheme == 'https' and covey_endpoint | length == 0
  delegate_to: localhost
  become: false

- name: List the keys and the buckets
  ansible.builtin.command: covey {{ item }} list --json
  loop: [key, bucket]
  register: covey_lists
  changed_when: false
  when: not ansible_check_mode

- name: Create buckets
  ansible.builtin.command: covey bucket create {{ item.1 }} --key {{ covey_keys[item.0.name] }}
  loop: "{{ covey_users | subelements('buckets', skip_missing=true) }}"
  loop_control:
    label: "{{ item.1 }}"
  when: not ansible_check_mode and item.1 not in covey_lists.results[1].stdout | from_json | map(attribute='name')
  vars:
    covey_keys: "{{ covey_lists.results[0].stdout | from_json | items2dict('name', 'access_key') }}"
  changed_when: true

- name: Apply the cluster file
  ansible.builtin.include_tasks: apply.yml
  when: covey_cluster_file | length > 0

- name: Set the number of failures to tolerate
  ansible.builtin.include_tasks: tolerate.yml
  when: covey_tolerate | int > 0
