# Unit tests of alerts.yaml: promtool test rules alerts_test.yaml
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
  - name: a node is down, and a short restart is not reported
    interval: 1m
    input_series:
      - {series: 'up{job="pestle", instance="a"}', values: 1 0 0 0}
      - {series: 'up{job="pestle", instance="b"}', values: 1 1 0 1}
      - {series: 'up{job="pestle", instance="c"}', values: 1x3}
      - {series: 'pestle_stats_answered{job="pestle", instance="c"}', values: 1 0 0 0}
      - {series: 'up{job="other", instance="d"}', values: 0x3}
    alert_rule_test:
      - eval_time: 3m
        alertname: PestleNodeDown
        exp_alerts:
          - exp_labels: {severity: warning, job: pestle, instance: a}
            exp_annotations:
              summary: Node a does not respond.
              runbook: docs/broker/runbooks.md#a-node-is-down-or-the-leader-was-killed
          - exp_labels: {severity: warning, job: pestle, instance: c}
            exp_annotations:
              summary: Node c does not respond.
              runbook: docs/broker/runbooks.md#a-node-is-down-or-the-leader-was-killed
      - eval_time: 3m
        alertname: PestleNoNodes
        exp_alerts: []

  - name: all nodes are down
    interval: 1m
    input_series:
      - {series: 'up{job="pestle", instance="a"}', values: 1 0 0 0}
    alert_rule_test:
      - eval_time: 3m
        alertname: PestleNoNodes
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: Prometheus reaches no Pestle node.
              runbook: docs/broker/runbooks.md#a-node-is-down-or-the-leader-was-killed

  - name: pods are scraped in a job that other programs share
    interval: 1m
    input_series:
      - {series: 'up{job="kubernetes-pods", instance="a"}', values: 1x4}
      - {series: 'pestle_stats_answered{job="kubernetes-pods", instance="a"}', values: 1x4}
      - {series: 'up{job="kubernetes-pods", instance="b"}', values: 1 0x3}
      - {series: 'pestle_stats_answered{job="kubernetes-pods", instance="b"}', values: 1 stale}
      - {series: 'up{job="kubernetes-pods", instance="other"}', values: 0x4}
    alert_rule_test:
      - eval_time: 4m
        alertname: PestleNoNodes
        exp_alerts: []
      - eval_time: 4m
        alertname: PestleNodeDown
        exp_alerts:
          - exp_labels: {severity: warning, job: kubernetes-pods, instance: b}
            exp_annotations:
              summary: Node b does not respond.
              runbook: docs/broker/runbooks.md#a-node-is-down-or-the-leader-was-killed

  - name: one disk is full, and later all are
    interval: 1m
    input_series:
      - {series: 'pestle_disk_full{job="pestle", instance="a"}', values: 1x9}
      - {series: 'pestle_disk_full{job="pestle", instance="b"}', values: 0x4 1x4}
      - {series: 'pestle_refusing_publishes{job="pestle", instance="a", reason="disk_full"}', values: 0x4 1x4}
      - {series: 'pestle_refusing_publishes{job="pestle", instance="b", reason="disk_full"}', values: 0x4 1x4}
      - {series: 'pestle_refusing_publishes{job="pestle", instance="b", reason="access_file"}', values: 0x9}
    alert_rule_test:
      - eval_time: 3m
        alertname: PestlePublishesRefused
        exp_alerts: []
      - eval_time: 3m
        alertname: PestleDiskFull
        exp_alerts:
          - exp_labels: {severity: warning, job: pestle, instance: a}
            exp_annotations:
              summary: Node a cannot create its next journal file.
              runbook: docs/broker/runbooks.md#disk-full
      - eval_time: 7m
        alertname: PestlePublishesRefused
        exp_alerts:
          - exp_labels: {severity: critical, job: pestle, reason: disk_full}
            exp_annotations:
              summary: Publishes are refused with the reason disk_full.
              runbook: docs/broker/runbooks.md#publishes-are-refused

  - name: a topic stays full, and one restart is not reported
    interval: 1m
    input_series:
      - {series: 'pestle_topic_refused_total{job="pestle", instance="a", topic="orders", code="TOPIC_FULL"}', values: 0+5x10}
      - {series: 'pestle_topic_refused_total{job="pestle", instance="a", topic="orders", code="EXITING"}', values: 0x6 9x3}
    alert_rule_test:
      - eval_time: 8m
        alertname: PestleTopicRefusesPublishes
        exp_alerts:
          - exp_labels: {severity: warning, job: pestle, topic: orders, code: TOPIC_FULL}
            exp_annotations:
              summary: Topic orders keeps refusing publishes with TOPIC_FULL.
              runbook: docs/broker/runbooks.md#publishes-are-refused

  - name: one node does not catch up
    interval: 1m
    input_series:
      - {series: 'pestle_caught_up{job="pestle", instance="a"}', values: 0x20}
      - {series: 'pestle_caught_up{job="pestle", instance="b"}', values: 0x9 1x10}
    alert_rule_test:
      - eval_time: 20m
        alertname: PestleNodeNotCaughtUp
        exp_alerts:
          - exp_labels: {severity: warning, job: pestle, instance: a}
            exp_annotations:
              summary: Node a has not caught up since its start, so it is not ready.
              runbook: docs/broker/runbooks.md#quorum-degraded

  - name: a node is quarantined
    interval: 1m
    input_series:
      - {series: 'pestle_quarantined{job="pestle", instance="a"}', values: 0 1}
      - {series: 'pestle_quarantined{job="pestle", instance="b"}', values: 0 0}
    alert_rule_test:
      - eval_time: 1m
        alertname: PestleNodeQuarantined
        exp_alerts:
          - exp_labels: {severity: critical, job: pestle, instance: a}
            exp_annotations:
              summary: Node a is quarantined and must be replaced.
              runbook: docs/broker/runbooks.md#quarantine

  - name: one disk is slow
    interval: 1m
    input_series:
      - {series: 'pestle_journal_sync_seconds_bucket{job="pestle", instance="a", le="0.1"}', values: 0+900x30}
      - {series: 'pestle_journal_sync_seconds_bucket{job="pestle", instance="a", le="1"}', values: 0+1000x30}
      - {series: 'pestle_journal_sync_seconds_bucket{job="pestle", instance="a", le="+Inf"}', values: 0+1000x30}
      - {series: 'pestle_journal_sync_seconds_bucket{job="pestle", instance="b", le="0.1"}', values: 0+999x30}
      - {series: 'pestle_journal_sync_seconds_bucket{job="pestle", instance="b", le="1"}', values: 0+1000x30}
      - {series: 'pestle_journal_sync_seconds_bucket{job="pestle", instance="b", le="+Inf"}', values: 0+1000x30}
    alert_rule_test:
      - eval_time: 20m
        alertname: PestleSlowDisk
        exp_alerts:
          - exp_labels: {severity: warning, job: pestle, instance: a}
            exp_annotations:
              summary: More than 1 % of the syncs on a take over 100 ms.
              runbook: docs/broker/runbooks.md#the-disk-hangs

  - name: one node is near its connection limit
    interval: 1m
    input_series:
      - {series: 'pestle_connection_limit{job="pestle", instance="a"}', values: 100x6}
      - {series: 'pestle_connection_limit_used{job="pestle", instance="a"}', values: 95x6}
      - {series: 'pestle_connection_limit{job="pestle", instance="b"}', values: 100x6}
      - {series: 'pestle_connection_limit_used{job="pestle", instance="b"}', values: 50x6}
    alert_rule_test:
      - eval_time: 6m
        alertname: PestleConnectionLimitNear
        exp_alerts:
          - exp_labels: {severity: warning, job: pestle, instance: a}
            exp_annotations:
              summary: Node a uses over 90 % of its client connections.
              runbook: docs/broker/limits.md#connections-and-file-descriptors

  - name: group 1 has no leader, while group 2 only lacks an isolated node
    interval: 1m
    input_series:
      - {series: 'pestle_group_state{job="pestle", instance="a", group="1"}', values: 2x5}
      - {series: 'pestle_group_state{job="pestle", instance="b", group="1"}', values: 3x5}
      - {series: 'pestle_group_state{job="pestle", instance="a", group="2"}', values: 1x5}
      - {series: 'pestle_group_state{job="pestle", instance="b", group="2"}', values: 2x5}
      - {series: 'pestle_group_state{job="pestle", instance="a", group="3"}', values: 0 0 3 0 0 0}
    alert_rule_test:
      - eval_time: 3m
        alertname: PestleGroupUnavailable
        exp_alerts:
          - exp_labels: {severity: critical, job: pestle, group: "1"}
            exp_annotations:
              summary: Group 1 has no working leader, so publishes to its topics are refused.
              runbook: docs/broker/runbooks.md#read-only
      - eval_time: 3m
        alertname: PestleQuorumDegraded
        exp_alerts:
          - exp_labels: {severity: warning, job: pestle, group: "2"}
            exp_annotations:
              summary: Group 2 is missing a replica.
              runbook: docs/broker/runbooks.md#quorum-degraded

  - name: one follower lags
    interval: 1m
    input_series:
      - {series: 'pestle_group_peer_lag{job="pestle", instance="a", group="1", peer="2"}', values: 20000x6}
      - {series: 'pestle_group_peer_lag{job="pestle", instance="a", group="1", peer="3"}', values: 40x6}
    alert_rule_test:
      - eval_time: 6m
        alertname: PestleFollowerLagging
        exp_alerts:
          - exp_labels: {severity: warning, job: pestle, group: "1", peer: "2"}
            exp_annotations:
              summary: Node 2 is over 10,000 entries behind in group 1.
              runbook: docs/broker/runbooks.md#quorum-degraded

  - name: group 1 elects constantly, and group 2 saw a rolling restart
    interval: 1m
    input_series:
      - {series: 'pestle_group_term{job="pestle", instance="a", group="1"}', values: 1+1x40}
      - {series: 'pestle_group_term{job="pestle", instance="a", group="2"}', values: 1x20 3 5 7x18}
    alert_rule_test:
      - eval_time: 40m
        alertname: PestleFrequentElections
        exp_alerts:
          - exp_labels: {severity: warning, job: pestle, group: "1"}
            exp_annotations:
              summary: Group 1 had more than 10 elections in 30 minutes.
              runbook: docs/broker/runbooks.md#alerts

  - name: a backlog is old, while another channel has only deferred messages
    interval: 1m
    input_series:
      - {series: 'pestle_channel_depth{job="pestle", instance="a", topic="orders", channel="billing"}', values: 5x20}
      - {series: 'pestle_channel_oldest_message_age_seconds{job="pestle", instance="a", topic="orders", channel="billing"}', values: 4000+60x20}
      - {series: 'pestle_channel_depth{job="pestle", instance="a", topic="orders", channel="audit"}', values: 0x20}
      - {series: 'pestle_channel_oldest_message_age_seconds{job="pestle", instance="a", topic="orders", channel="audit"}', values: 4000+60x20}
    alert_rule_test:
      - eval_time: 20m
        alertname: PestleChannelStalled
        exp_alerts:
          - exp_labels: {severity: warning, job: pestle, topic: orders, channel: billing}
            exp_annotations:
              summary: Channel orders/billing has a backlog, and a message that is over an hour old.
              runbook: docs/broker/runbooks.md#alerts

  - name: messages are given up now, and were given up long ago
    interval: 1m
    input_series:
      - {series: 'pestle_channel_dead_letters_total{job="pestle", instance="a", topic="orders", channel="billing"}', values: 0 0 1}
      - {series: 'pestle_channel_dead_letters_total{job="pestle", instance="b", topic="orders", channel="billing"}', values: 0 0 1}
      - {series: 'pestle_channel_dead_letters_total{job="pestle", instance="a", topic="orders", channel="audit"}', values: 9 9 9}
      - {series: 'pestle_channel_expired_total{job="pestle", instance="a", topic="orders", channel="billing"}', values: 9 9 9}
      - {series: 'pestle_channel_expired_total{job="pestle", instance="a", topic="orders", channel="audit"}', values: 0 0 1}
    alert_rule_test:
      - eval_time: 2m
        alertname: PestleDeadLetters
        exp_alerts:
          - exp_labels: {severity: warning, job: pestle, topic: orders, channel: billing}
            exp_annotations:
              summary: Channel orders/billing has moved messages to its dead-letter topic.
              runbook: docs/broker/use.md#retries
      - eval_time: 2m
        alertname: PestleMessagesExpired
        exp_alerts:
          - exp_labels: {severity: warning, job: pestle, topic: orders, channel: audit}
            exp_annotations:
              summary: Messages of channel orders/audit expired before they were finished.
              runbook: docs/broker/use.md#retention

  - name: certificates expire in an hour, in a week and in a year
    interval: 1m
    input_series:
      - {series: 'pestle_tls_certificate_expiry_timestamp_seconds{job="pestle", instance="a", use="peer", kind="certificate"}', values: 3600x1}
      - {series: 'pestle_tls_certificate_expiry_timestamp_seconds{job="pestle", instance="b", use="peer", kind="certificate"}', values: 604800x1}
      - {series: 'pestle_tls_certificate_expiry_timestamp_seconds{job="pestle", instance="c", use="peer", kind="certificate"}', values: 31536000x1}
    alert_rule_test:
      - eval_time: 1m
        alertname: PestleCertificateExpiresSoon
        exp_alerts:
          - exp_labels: {severity: warning, job: pestle, instance: a, use: peer, kind: certificate}
            exp_annotations:
              summary: The peer certificate of a expires within 14 days.
              runbook: docs/broker/secure.md#renew-certificates
          - exp_labels: {severity: warning, job: pestle, instance: b, use: peer, kind: certificate}
            exp_annotations:
              summary: The peer certificate of b expires within 14 days.
              runbook: docs/broker/secure.md#renew-certificates
      - eval_time: 1m
        alertname: PestleCertificateExpiresNow
        exp_alerts:
          - exp_labels: {severity: critical, job: pestle, instance: a, use: peer, kind: certificate}
            exp_annotations:
              summary: The peer certificate of a expires within a day, or has expired.
              runbook: docs/broker/secure.md#renew-certificates

  - name: a reload keeps failing, and another failed between two file writes
    interval: 1m
    input_series:
      - {series: 'pestle_tls_reload_failed{job="pestle", instance="a", use="peer"}', values: 1x6}
      - {series: 'pestle_tls_reload_failed{job="pestle", instance="b", use="peer"}', values: 0x4 1 1}
    alert_rule_test:
      - eval_time: 6m
        alertname: PestleCertificateReloadFailed
        exp_alerts:
          - exp_labels: {severity: warning, job: pestle, instance: a, use: peer}
            exp_annotations:
              summary: Node a cannot use its new peer certificate files.
              runbook: docs/broker/secure.md#renew-certificates

  - name: a peer is refused, and a port scan is not reported
    interval: 1m
    input_series:
      - {series: 'pestle_peer_connections_refused_total{job="pestle", instance="a", reason="expired"}', values: 0+100x10}
      - {series: 'pestle_peer_connections_refused_total{job="pestle", instance="a", reason="handshake"}', values: 0+100x10}
    alert_rule_test:
      - eval_time: 10m
        alertname: PestlePeerRefused
        exp_alerts:
          - exp_labels: {severity: warning, job: pestle, instance: a, reason: expired}
            exp_annotations:
              summary: Peer authentication fails on a with the reason expired.
              runbook: docs/broker/runbooks.md#refused-connections

  - name: a rollout of TLS was left unfinished, and another cluster has no TLS
    interval: 4m
    input_series:
      - {series: 'pestle_peer_tls_required{job="pestle", instance="a"}', values: 0x370}
      - {series: 'pestle_tls_reload_failed{job="pestle", instance="a", use="peer"}', values: 0x370}
      - {series: 'pestle_peer_tls_required{job="pestle", instance="b"}', values: 1x370}
      - {series: 'pestle_tls_reload_failed{job="pestle", instance="b", use="peer"}', values: 0x370}
      - {series: 'pestle_peer_tls_required{job="pestle", instance="c"}', values: 0x370}
    alert_rule_test:
      - eval_time: 24h10m
        alertname: PestlePeerTLSIncomplete
        exp_alerts:
          - exp_labels: {severity: warning, job: pestle, instance: a}
            exp_annotations:
              summary: Node a has a peer certificate, but still accepts peers without one.
              runbook: docs/broker/secure.md#turn-tls-on-in-a-running-cluster
