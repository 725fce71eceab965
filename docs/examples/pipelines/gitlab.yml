# Copy this file to .gitlab-ci.yml. Pestle's docs/guides/ci.md explains it.
variables:
  PESTLE_REF: HEAD # pin a tag or a commit
  SYSTEM: "" # the broker to install, such as kafka; empty for Pestle's own
gate:
  image: golang:1.27
  timeout: 1 hour
  script:
    - git clone "$PESTLE_REPOSITORY" .pestle
    - git -C .pestle checkout "$PESTLE_REF"
    - GOWORK=off go build -C .pestle -o ../pestle ./cmd/pestle
    - test -z "$SYSTEM" || apt-get update
    - case "$SYSTEM" in kafka* | activemq*) apt-get install -y maven default-jdk-headless ;; esac
    - test -z "$SYSTEM" || ./pestle systems install "$SYSTEM"
    - ./pestle campaign scenarios/*.yaml --seeds 200 --budget 45m --from $((CI_PIPELINE_IID * 1000 + 1)) --subject "$CI_COMMIT_SHA" --out campaigns/all || test $? -le 3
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
