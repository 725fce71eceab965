# Copy this file to .github/workflows/chaos.yml. Pestle's docs/guides/sharding.md explains it.
name: chaos
on:
  schedule:
    - cron: "0 2 * * *"
permissions:
  contents: read
env:
  PESTLE_REPOSITORY: ${{ vars.PESTLE_REPOSITORY }}
  PESTLE_REF: ${{ vars.PESTLE_REF || 'HEAD' }} # pin a tag or a commit
  SYSTEM: ${{ vars.SYSTEM }} # the broker to install, such as kafka; empty for Pestle's own
jobs:
  build:
    runs-on: ubuntu-latest
    steps:
      - run: |
          git clone "$PESTLE_REPOSITORY" .pestle
          git -C .pestle checkout "$PESTLE_REF"
      - uses: actions/setup-go@v6
        with:
          go-version-file: .pestle/go.mod
          cache-dependency-path: .pestle/go.sum
      - run: GOWORK=off go build -C .pestle -o ../pestle ./cmd/pestle
      - uses: actions/upload-artifact@v6
        with:
          name: pestle
          path: pestle
  shard:
    needs: build
    runs-on: ubuntu-latest
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    steps:
      - uses: actions/checkout@v6
      - uses: actions/download-artifact@v7
        with:
          name: pestle
      - run: chmod +x pestle # artifacts lose their permissions
      - run: test -z "$SYSTEM" || (sudo apt-get update && ./pestle systems install "$SYSTEM")
      - run: ./pestle campaign scenarios/*.yaml --seeds 28 --budget 45m --from $((GITHUB_RUN_NUMBER * 1000 + 1)) --subject "$GITHUB_SHA" --shard ${{ matrix.shard }}/4 --out shards/${{ matrix.shard }} || test $? -le 3
      - run: tar --ignore-failed-read --exclude=secrets.json --exclude=data -Sczf shard-${{ matrix.shard }}.tar.gz shards # an artifact may have no file with a colon in its name
      - uses: actions/upload-artifact@v6
        with:
          name: shard-${{ matrix.shard }}
          path: shard-${{ matrix.shard }}.tar.gz
  gate:
    needs: shard
    if: always() # GitHub counts a skipped job as passed
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v6
      - uses: actions/download-artifact@v7
        with:
          name: pestle
      - run: chmod +x pestle
      - uses: actions/download-artifact@v7
        with:
          pattern: shard-*
          merge-multiple: true
      - run: for shard in shard-*.tar.gz; do tar -xzf "$shard"; done
      - run: ./pestle merge shards/* --out campaigns/all || test $? -le 3
      - run: ./pestle gate --policy gate.yaml --subject "$GITHUB_SHA" campaigns/* --out gate
      - if: always()
        run: cat gate/summary.md >> "$GITHUB_STEP_SUMMARY"
      - if: always()
        run: tar --ignore-failed-read --exclude=secrets.json --exclude=data -Sczf campaigns.tar.gz campaigns
      - uses: actions/upload-artifact@v6
        if: always()
        with:
          name: results
          path: |
            campaigns.tar.gz
            gate
