# Copy this file to .github/workflows/chaos.yml. Pestle's docs/guides/ci.md explains it.
name: chaos
on:
  pull_request:
  schedule:
    - cron: "0 2 * * *"
permissions:
  contents: read
  actions: read # upload-sarif needs it in a private repository
  security-events: write # to list findings under "Code scanning"
env:
  PESTLE_REPOSITORY: ${{ vars.PESTLE_REPOSITORY }}
  PESTLE_REF: ${{ vars.PESTLE_REF || 'HEAD' }} # pin a tag or a commit
  SYSTEM: ${{ vars.SYSTEM }} # the broker to install, such as kafka; empty for Pestle's own
jobs:
  gate:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
      - name: Fetch Pestle
        run: |
          git clone "$PESTLE_REPOSITORY" .pestle
          git -C .pestle checkout "$PESTLE_REF"
          git -C .pestle rev-parse HEAD > .pestle-commit
      - uses: actions/cache@v5 # a pull request gets the cache of the nightly run
        with:
          key: pestle-${{ runner.arch }}-${{ hashFiles('.pestle-commit') }}-${{ env.SYSTEM }}
          path: |
            pestle
            ~/.cache/pestle/systems
      - uses: actions/setup-go@v6
        with:
          go-version-file: .pestle/go.mod
          cache: false
      - name: Build Pestle
        run: test -x pestle || GOWORK=off go build -C .pestle -o ../pestle ./cmd/pestle
      - name: Install the broker
        run: test -z "$SYSTEM" || (sudo apt-get update && ./pestle systems install "$SYSTEM")
      - name: One seed for a pull request
        if: github.event_name == 'pull_request'
        run: |
          ./pestle campaign scenarios/*.yaml --seeds 1 --from $((GITHUB_RUN_NUMBER * 1000 + 1)) --subject "$GITHUB_SHA" --out campaigns/all || test $? -le 3
          ./pestle gate --policy gate-one-seed.yaml --subject "$GITHUB_SHA" campaigns/* --out gate
      - name: The full campaign at night
        if: github.event_name == 'schedule'
        run: |
          ./pestle campaign scenarios/*.yaml --seeds 200 --budget 45m --from $((GITHUB_RUN_NUMBER * 1000 + 1)) --subject "$GITHUB_SHA" --out campaigns/all || test $? -le 3
          ./pestle gate --policy gate.yaml --subject "$GITHUB_SHA" campaigns/* --out gate
      - name: Summary
        if: always()
        run: cat gate/summary.md >> "$GITHUB_STEP_SUMMARY"
      - uses: github/codeql-action/upload-sarif@v4
        if: always()
        continue-on-error: true # the upload fails where code scanning is not enabled
        with:
          sarif_file: gate/gate.sarif
      - name: Pack the campaign # an artifact may have no file with a colon in its name
        if: always()
        run: tar --ignore-failed-read --exclude=secrets.json --exclude=data -Sczf campaigns.tar.gz campaigns
      - uses: actions/upload-artifact@v6
        if: always()
        with:
          name: results
          path: |
            campaigns.tar.gz
            gate
