package catalog_test

import (
	"os"
	"path/filepath"
	"testing"

	"pestle/reports/evidence"
	"pestle/systems"
	"pestle/systems/catalog"
	"pestle/systems/target"
)

// redeclared returns what RabbitMQ logs when a client declares a classic queue again as a quorum queue.
func redeclared(queue string) string {
	const start = "2026-05-04 12:00:00.1+00:00 [error] <0.9.0> "
	return start + "Channel error on connection <0.8.0> (127.0.0.1:5 -> 127.0.0.1:5672, vhost: '/', user: 'app'), channel 1:\n" +
		start + "operation queue.declare caused a channel exception precondition_failed: inequivalent arg 'x-queue-type' for queue '" +
		queue + "' in vhost '/': received 'quorum' but current is 'classic'"
}

func TestEachSystemRanksItsLogLines(t *testing.T) {
	for _, c := range []struct {
		kind, line string
		want       evidence.Severity
	}{
		{"nsq", "[nsqd] 2026/05/04 12:00:00.1 WARNING: DISKQUEUE(orders) jump to next file and saving bad file as orders.diskqueue.000001.dat.bad", evidence.Serious},
		{"nsq", "[nsqd] 2026/05/04 12:00:00.1 ERROR: PROTOCOL(V2): [127.0.0.1:5] messagePump error - write: broken pipe", evidence.Expected},
		{"nats", "[5] 2026/05/04 12:00:00.1 [WRN] Detected orphaned stream '$G > orders', will cleanup", evidence.Serious},
		{"nats", `[5] 2026/05/04 12:00:00.1 [WRN] Healthcheck failed: "JetStream is not current"`, ""},
		{"kafka", "5123 [log-recovery] WARN kafka.log.LogLoader - Found a corrupted index file", evidence.Serious},
		{"kafka", "5123 [raft-io] WARN org.apache.kafka.clients.NetworkClient - Connection to node 2 could not be established.", evidence.Expected},
		{"kafka", "5123 [handler-4] ERROR kafka.server.ControllerApis - Unexpected error handling request RequestHeader(apiKey=BROKER_HEARTBEAT)\norg.apache.kafka.common.errors.NotControllerException: No controller appears to be active.", evidence.Expected},
		{"kafka", "5123 [loader] ERROR kafka.server.BrokerMetadataPublisher - Unexpected error while applying a delta", evidence.Serious},
		{"rabbitmq", "2026-05-04 12:00:00.1+00:00 [error] <0.9.0>   crasher:", evidence.Serious},
		{"rabbitmq", redeclared("pestle-test.probe"), ""},
		{"rabbitmq", redeclared("orders"), evidence.Error},
		{"rabbitmq-stream", "2026-05-04 12:00:00.1+00:00 [warning] <0.9.0> closing AMQP connection <0.9.0>", evidence.Expected},
		{"redis", "5:M 04 May 2026 12:00:00.100 # Server initialized", ""},
		{"redis", "5:M 04 May 2026 12:00:00.100 # Error writing to the AOF file: No space left on device", evidence.Error},
		{"redis", "5:M 04 May 2026 12:00:00.100 # Redis 7.0.15 crashed by signal: 11", evidence.Crash},
		{"activemq", "2026-05-04 12:00:00,100 WARN  [server] AMQ222010: Critical IO Error, shutting down the server.", evidence.Serious},
		{"beanstalkd", "beanstalkd: file.c:440 in warnpos: binlog.1:72: unexpected EOF reading 80 bytes (got 3): job struct", evidence.Serious},
		{"pestle", `time=2026-05-04T12:00:00.1Z level=WARN msg="peer is unreachable; dropping its frames until it reconnects"`, evidence.Expected},
	} {
		system, err := catalog.Open(target.Target{Kind: c.kind}.Complete())
		if err != nil {
			t.Fatal(err)
		}
		dir := t.TempDir()
		if err := os.Mkdir(filepath.Join(dir, "logs"), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, "logs", "broker-1.log"), []byte(c.line), 0o644); err != nil {
			t.Fatal(err)
		}
		logs, err := evidence.ReadLogs(evidence.Run{Dir: dir, Patterns: system.(systems.LogClassifier).LogPatterns()})
		if err != nil {
			t.Fatal(err)
		}
		var got evidence.Severity
		if logs != nil {
			got = logs.Groups[0].Severity
		}
		if got != c.want {
			t.Errorf("%s ranks as %q, want %q: %s", c.kind, got, c.want, c.line)
		}
	}
}
