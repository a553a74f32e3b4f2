# Runs one test command on Debian 12, as root, with the rights that the lab's engines need.
name: run

on:
  workflow_call:
    inputs:
      command:
        type: string
        required: true
      report:
        description: Name of the artifact with the reports and logs of a failed run
        type: string
        required: true

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: debian:12
      # The engines keep their data in /tmp, which must not be an overlay itself.
      options: --privileged --cgroupns=host --init --volume /tmp --volume /lib/modules:/lib/modules:ro
    steps:
      - name: Install the tools that a workstation has
        run: |
          apt-get update
          apt-get install -y --no-install-recommends bzip2 ca-certificates curl file git jq kmod libatomic1 libicu72 \
            openssl postgresql procps python3 sqlite3 xz-utils
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - name: Load the kernel modules that engines cannot load from their namespaces
        run: |
          modprobe br_netfilter
          # Without these, lab/vm uses a virtual machine.
          modprobe -a ip_vs wireguard esp4 || true
      - uses: actions/checkout@v4
        with:
          # The upgrade tests build earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: .github/global.json
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v2
      - name: Test
        env:
          COMMAND: ${{ inputs.command }}
          SKEP_STRICT: "1"
        run: sh -c "$COMMAND"
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: ${{ inputs.report }}
          path: artifacts/tests
