# Copy this file to .gitlab-ci.yml. Pestle's docs/guides/sharding.md explains it.
stages: [build, shards, gate]
default:
  image: golang:1.27
variables:
  PESTLE_REF: HEAD # pin a tag or a commit
  SYSTEM: "" # the broker to install, such as kafka; empty for Pestle's own
build:
  stage: build
  script:
    - git clone "$PESTLE_REPOSITORY" .pestle
    - git -C .pestle checkout "$PESTLE_REF"
    - GOWORK=off go build -C .pestle -o ../pestle ./cmd/pestle
  artifacts:
    paths:
      - pestle
shard:
  stage: shards
  parallel: 4
  timeout: 1 hour
  script:
    - test -z "$SYSTEM" || apt-get update
    - case "$SYSTEM" in kafka* | activemq*) apt-get install -y maven default-jdk-headless ;; esac
    - test -z "$SYSTEM" || ./pestle systems install "$SYSTEM"
    - ./pestle campaign scenarios/*.yaml --seeds 28 --budget 45m --from $((CI_PIPELINE_IID * 1000 + 1)) --subject "$CI_COMMIT_SHA" --shard $CI_NODE_INDEX/$CI_NODE_TOTAL --out shards/$CI_NODE_INDEX || test $? -le 3
  artifacts:
    when: always
    paths:
      - shards/$CI_NODE_INDEX
    exclude:
      - "**/secrets.json"
      - "**/data/**/*"
gate:
  stage: gate
  script:
    - ./pestle merge shards/* --out campaigns/all || test $? -le 3
    - ./pestle gate --policy gate.yaml --subject "$CI_COMMIT_SHA" campaigns/* --out gate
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
