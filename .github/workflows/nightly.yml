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
      minutes: 360

  # A real defect shows in about one seed of a thousand, which is more than "full" searches.
  hunt:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - run: go build -o pestle ./cmd/pestle
      - name: Search 5,000 new seeds
        run: ./pestle campaign hunt --seeds 5000 --from $((1000000000 + 5000 * GITHUB_RUN_NUMBER)) --out /tmp/hunt
      - uses: actions/upload-artifact@v6
        if: failure() || cancelled()
        with:
          name: hunt
          path: /tmp/hunt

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
