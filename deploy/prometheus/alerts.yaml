# Alert rules for Pestle's broker. They expect at most one cluster per job and namespace. A node
# that has never responded is noticed only if its job's name starts with "pestle", or if it has the
# labels of the Kubernetes manifest. The annotation "runbook" names a page in Pestle's source tree.
#
# With access control, give the job a token with the grant "metrics" in authorization.credentials_file.
# If the nodes require TLS, scrape port 4152 with "scheme: https" and a tls_config.
#
#   promtool test rules alerts_test.yaml
groups:
  - name: pestle-nodes
    rules:
      - alert: PestleNodeDown
        expr: |
          up{job=~"pestle.*"} == 0 or up{app_kubernetes_io_name="pestle"} == 0
          or (up == 0 and on (job, instance) last_over_time(pestle_stats_answered[1d]))
          or pestle_stats_answered == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.instance }} does not respond.
          runbook: docs/broker/runbooks.md#a-node-is-down-or-the-leader-was-killed
      - alert: PestleNoNodes
        expr: absent(up{job=~"pestle.*"} == 1 or pestle_stats_answered)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Prometheus reaches no Pestle node.
          runbook: docs/broker/runbooks.md#a-node-is-down-or-the-leader-was-killed
      - alert: PestleNodeQuarantined
        expr: pestle_quarantined == 1
        labels: {severity: critical}
        annotations:
          summary: Node {{ $labels.instance }} is quarantined and must be replaced.
          runbook: docs/broker/runbooks.md#quarantine
      - alert: PestlePublishesRefused
        expr: max by (namespace, job, reason) (pestle_refusing_publishes{reason!="no_majority"}) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Publishes are refused with the reason {{ $labels.reason }}.
          runbook: docs/broker/runbooks.md#publishes-are-refused
      - alert: PestleTopicRefusesPublishes
        expr: sum by (namespace, job, topic, code) (increase(pestle_topic_refused_total[2m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Topic {{ $labels.topic }} keeps refusing publishes with {{ $labels.code }}.
          runbook: docs/broker/runbooks.md#publishes-are-refused
      - alert: PestleDiskFull
        expr: pestle_disk_full == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.instance }} cannot create its next journal file.
          runbook: docs/broker/runbooks.md#disk-full
      - alert: PestleNodeNotCaughtUp
        expr: pestle_caught_up == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.instance }} has not caught up since its start, so it is not ready.
          runbook: docs/broker/runbooks.md#quorum-degraded
      - alert: PestleSlowDisk
        expr: histogram_quantile(0.99, rate(pestle_journal_sync_seconds_bucket[5m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: More than 1 % of the syncs on {{ $labels.instance }} take over 100 ms.
          runbook: docs/broker/runbooks.md#the-disk-hangs
      - alert: PestleConnectionLimitNear
        expr: pestle_connection_limit_used / pestle_connection_limit > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.instance }} uses over 90 % of its client connections.
          runbook: docs/broker/limits.md#connections-and-file-descriptors
  - name: pestle-replication
    rules:
      - alert: PestleGroupUnavailable
        expr: min by (namespace, job, group) (pestle_group_state) >= 2
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: Group {{ $labels.group }} has no working leader, so publishes to its topics are refused.
          runbook: docs/broker/runbooks.md#read-only
      - alert: PestleQuorumDegraded
        expr: max by (namespace, job, group) (pestle_group_state == 1)
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: Group {{ $labels.group }} is missing a replica.
          runbook: docs/broker/runbooks.md#quorum-degraded
      - alert: PestleFollowerLagging
        expr: max by (namespace, job, group, peer) (pestle_group_peer_lag) > 10000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.peer }} is over 10,000 entries behind in group {{ $labels.group }}.
          runbook: docs/broker/runbooks.md#quorum-degraded
      - alert: PestleFrequentElections
        expr: max by (namespace, job, group) (delta(pestle_group_term[30m])) > 10
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Group {{ $labels.group }} had more than 10 elections in 30 minutes.
          runbook: docs/broker/runbooks.md#alerts
  - name: pestle-channels
    rules:
      - alert: PestleChannelStalled
        expr: |
          max by (namespace, job, topic, channel) (pestle_channel_depth) > 0
          and max by (namespace, job, topic, channel) (pestle_channel_oldest_message_age_seconds) > 3600
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Channel {{ $labels.topic }}/{{ $labels.channel }} has a backlog, and a message that is over an hour old.
          runbook: docs/broker/runbooks.md#alerts
      - alert: PestleDeadLetters
        expr: max by (namespace, job, topic, channel) (increase(pestle_channel_dead_letters_total[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: Channel {{ $labels.topic }}/{{ $labels.channel }} has moved messages to its dead-letter topic.
          runbook: docs/broker/use.md#retries
      - alert: PestleMessagesExpired
        expr: max by (namespace, job, topic, channel) (increase(pestle_channel_expired_total[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: Messages of channel {{ $labels.topic }}/{{ $labels.channel }} expired before they were finished.
          runbook: docs/broker/use.md#retention
  - name: pestle-tls
    rules:
      - alert: PestleCertificateExpiresSoon
        expr: pestle_tls_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: The {{ $labels.use }} {{ $labels.kind }} of {{ $labels.instance }} expires within 14 days.
          runbook: docs/broker/secure.md#renew-certificates
      - alert: PestleCertificateExpiresNow
        expr: pestle_tls_certificate_expiry_timestamp_seconds - time() < 86400
        labels: {severity: critical}
        annotations:
          summary: The {{ $labels.use }} {{ $labels.kind }} of {{ $labels.instance }} expires within a day, or has expired.
          runbook: docs/broker/secure.md#renew-certificates
      - alert: PestleCertificateReloadFailed
        expr: pestle_tls_reload_failed == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.instance }} cannot use its new {{ $labels.use }} certificate files.
          runbook: docs/broker/secure.md#renew-certificates
      - alert: PestlePeerRefused
        expr: increase(pestle_peer_connections_refused_total{reason!="handshake"}[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Peer authentication fails on {{ $labels.instance }} with the reason {{ $labels.reason }}.
          runbook: docs/broker/runbooks.md#refused-connections
      - alert: PestlePeerTLSIncomplete
        expr: pestle_peer_tls_required == 0 and on (job, instance) pestle_tls_reload_failed{use="peer"}
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.instance }} has a peer certificate, but still accepts peers without one.
          runbook: docs/broker/secure.md#turn-tls-on-in-a-running-cluster
