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
      arguments: --keep-going compose full
      seed: ${{ github.run_number }}001 # each night searches new seeds
      registry: "1"
      minutes: 300
