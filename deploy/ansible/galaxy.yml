namespace: covey
name: cluster
version: 1.2.0
readme: README.md
authors:
  - The Covey project
description: Install, upgrade and operate a Covey cluster
license:
  - Apache-2.0
tags:
  - storage
  - s3
  - infrastructure
repository: https://example.org/covey
build_ignore:
  - .ansible
  - "*.tar.gz"
  - ansible.cfg
  - test
  - tests
  - requirements-test.txt
