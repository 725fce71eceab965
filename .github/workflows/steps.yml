# Runs .ci/run for the other two workflows.
name: Steps

on:
  workflow_call:
    inputs:
      arguments:
        description: The arguments of .ci/run.
        type: string
        default: ""
      seed:
        description: The first seed of the searches.
        type: string
        default: "1"
      minutes:
        description: The time limit, which must allow for empty caches.
        type: number
        required: true

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.minutes }}
    # The steps install Debian 12's packages, and need root for namespaces, FUSE and an engine.
    container:
      image: golang:1.27-bookworm
      options: --privileged --init --cgroupns=host
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # the step compat builds the latest release
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - uses: actions/cache@v4
        with:
          path: |
            ~/.cache
            /go/pkg/mod
          key: ${{ github.workflow }}-${{ hashFiles('go.sum', '.ci/tools.sh') }}-${{ github.sha }}
          restore-keys: ${{ github.workflow }}-${{ hashFiles('go.sum', '.ci/tools.sh') }}-
      - name: Run CI
        shell: bash
        env:
          ARGUMENTS: ${{ inputs.arguments }}
          PESTLE_CI_SEED: ${{ inputs.seed }}
        run: |
          git config --global --add safe.directory "$PWD"
          # The runner's engine cannot see this container's files or loopback, so CI starts its own.
          if mountpoint -q /var/run/docker.sock; then umount /var/run/docker.sock && rm /var/run/docker.sock; fi
          read -ra arguments <<<"$ARGUMENTS"
          .ci/run "${arguments[@]}"
      - name: Pack the logs, run directories and new fuzz inputs
        if: failure() || cancelled()
        run: git ls-files --others --exclude-standard | tar -czf /tmp/failure.tgz /tmp/pestle-ci.* -T -
      - uses: actions/upload-artifact@v6
        if: failure() || cancelled()
        with:
          name: failure
          path: /tmp/failure.tgz
