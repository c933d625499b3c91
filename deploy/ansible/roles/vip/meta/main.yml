galaxy_info:
  author: The Covey project
  description: Provide a virtual IP address for the S3 clients of a site
  license: Apache-2.0
  min_ansible_version: "2.15"
  platforms:
    - name: Debian
      versions: [bookworm, trixie]
    - name: Ubuntu
      versions: [noble]
dependencies: []
