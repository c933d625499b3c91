galaxy_info:
  author: The Covey project
  description: Install and configure a node of a Covey cluster
  license: Apache-2.0
  min_ansible_version: "2.15"
  platforms:
    - name: Debian
      versions: [bookworm, trixie]
    - name: Ubuntu
      versions: [noble]
dependencies: []
