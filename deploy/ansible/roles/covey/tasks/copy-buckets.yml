# Copies covey_buckets into covey_folder, with a key that may only read them and is gone afterwards.
- name: Create a temporary access key
  ansible.builtin.command: covey key create --name backup --no-create-buckets --json
  register: covey_made
  changed_when: false
  no_log: true

- name: Copy the buckets and delete the temporary key
  vars:
    covey_reader: "{{ covey_made.stdout | from_json }}"
  block:
    - name: Grant the key read access
      ansible.builtin.command: covey bucket allow {{ item }} --key {{ covey_reader.access_key }} --read
      loop: "{{ covey_buckets }}"
      changed_when: false

    # A server that is silent, or that the certificate does not name, ends it within a minute; a copy may take as long as it moves.
    - name: Copy new and changed objects without deleting any from the backup
      ansible.builtin.command:
        argv: [rclone, copy, --contimeout, 5s, --timeout, 30s, --low-level-retries, "2", --retries, "2",
               "covey:{{ item }}", "{{ covey_folder }}/buckets/{{ item }}"]
      loop: "{{ covey_buckets }}"
      environment: "{{ covey_rclone | combine({'RCLONE_CA_CERT': covey_tls_ca} if covey_tls_ca else {}) }}"
      vars:
        covey_rclone:
          RCLONE_CONFIG_COVEY_TYPE: s3
          RCLONE_CONFIG_COVEY_PROVIDER: Other
          RCLONE_CONFIG_COVEY_ENDPOINT: "{{ covey_copy_url }}"
          RCLONE_CONFIG_COVEY_REGION: "{{ covey_region }}"
          RCLONE_CONFIG_COVEY_ACCESS_KEY_ID: "{{ covey_reader.access_key }}"
          RCLONE_CONFIG_COVEY_SECRET_ACCESS_KEY: "{{ covey_reader.secret_key }}"
      changed_when: true
      delegate_to: localhost
      become: false
  always:
    - name: Revoke the key's permissions
      ansible.builtin.command: covey bucket allow {{ item }} --key {{ covey_reader.access_key }}
      loop: "{{ covey_buckets }}"
      changed_when: false

    - name: Delete the temporary key
      ansible.builtin.command: covey key delete {{ covey_reader.access_key }} --yes
      changed_when: false
