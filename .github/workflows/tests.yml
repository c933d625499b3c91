name: Tests
on: pull_request
permissions:
  contents: read
concurrency:
  group: tests-${{ github.ref }}
  cancel-in-progress: true
jobs:
  tests:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      # tests/run installs what it needs. The container is privileged because tests create network namespaces and mount disks.
      # SUDO_UID lets git use the runner's clone.
      - name: Run the tests
        run: >-
          docker run --rm --init --privileged --env COVEY_WERROR=true --env SUDO_UID="$(id -u)"
          --volume "$PWD:/source" debian:12 /source/tests/run
