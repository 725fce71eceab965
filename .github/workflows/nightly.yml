name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  full:
    uses: ./.github/workflows/steps.yml
    with:
      arguments: --keep-going full
      seed: ${{ github.run_number }}001 # each night searches new seeds
      minutes: 300

  # As most users run it: with BuildKit, and with the base image from its registry.
  compose:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - run: PESTLE_CI_REGISTRY=1 .ci/check-compose .
