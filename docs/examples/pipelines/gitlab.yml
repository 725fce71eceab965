# Copy this file to .gitlab-ci.yml, and add a nightly schedule. Pestle's docs/guides/ci.md explains it.
variables:
  PESTLE_REF: HEAD # pin a tag or a commit
  SYSTEM: "" # the broker to install, such as kafka; empty for Pestle's own
.chaos: &chaos
  image: golang:1.27
  timeout: 1 hour
  cache:
    key: pestle
    paths:
      - .pestle-cache
  before_script:
    - git clone "$PESTLE_REPOSITORY" .pestle
    - git -C .pestle checkout "$PESTLE_REF"
    - binary=.pestle-cache/$(git -C .pestle rev-parse HEAD)
    - test -x "$binary" || (rm -rf .pestle-cache && mkdir .pestle-cache && GOWORK=off go build -C .pestle -o "../$binary" ./cmd/pestle)
    - cp "$binary" pestle
    - test -z "$SYSTEM" || apt-get update
    - case "$SYSTEM" in kafka* | activemq*) apt-get install -y maven default-jdk-headless ;; esac
    - test -z "$SYSTEM" || ./pestle systems install "$SYSTEM"
  artifacts:
    when: always
    paths:
      - campaigns
      - gate
    exclude:
      - "**/secrets.json"
      - "**/data/**/*"
    reports:
      junit: gate/junit.xml
merge-request:
  <<: *chaos
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
  script:
    - ./pestle campaign scenarios/*.yaml --seeds 1 --from $((CI_PIPELINE_IID * 1000 + 1)) --subject "$CI_COMMIT_SHA" --out campaigns/all || test $? -le 3
    - ./pestle gate --policy gate-one-seed.yaml --subject "$CI_COMMIT_SHA" campaigns/* --out gate
nightly:
  <<: *chaos
  rules:
    - if: $CI_PIPELINE_SOURCE == "schedule"
  script:
    - ./pestle campaign scenarios/*.yaml --seeds 200 --budget 45m --from $((CI_PIPELINE_IID * 1000 + 1)) --subject "$CI_COMMIT_SHA" --out campaigns/all || test $? -le 3
    - ./pestle gate --policy gate.yaml --subject "$CI_COMMIT_SHA" campaigns/* --out gate
