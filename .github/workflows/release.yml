name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: write
jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      # The container is privileged because the build mounts Debian roots. SUDO_UID lets git use the runner's clone.
      - name: Build
        run: >-
          docker run --rm --privileged --env STORAGE_DRIVER=vfs --env SUDO_UID="$(id -u)"
          --volume "$PWD:/source" debian:12 /source/deploy/package release
      - name: Create a draft release
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes-file CHANGELOG.md build/package/release/*
