package main

import (
	"encoding/json"
	"os"
	"strings"
	"testing"
)

// queueCommands starts a broker, and returns a function that runs a command line against it
// and checks the exit code and a part of the output.
func queueCommands(t *testing.T) (run func(code int, want, line string), address string) {
	t.Helper()
	node, stop, err := serveIn(t, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { stop() })
	t.Chdir(t.TempDir())
	return func(code int, want, line string) {
		t.Helper()
		wantCommand(t, code, want, append(strings.Fields(line), "--http", node)...)
	}, node
}

func TestTopicChannelAndMessageCommands(t *testing.T) {
	run, node := queueCommands(t)
	publish := func(body string, flags ...string) string {
		return strings.TrimSpace(string(pipeCommand(t, []byte(body), append([]string{"message", "publish", "orders", "--http", node}, flags...)...)))
	}
	run(exitPass, "created topic orders", "topic create orders")
	run(exitViolation, "PARTITION_COUNT_MISMATCH", "topic create orders --partitions 2")
	run(exitPass, "orders has no retention", "topic retention orders")
	run(exitPass, "max_age=168h\n  keep_unfinished=true", "topic retention orders --max-age 7d --keep-unfinished")
	run(exitPass, "max_age=168h\n  max_bytes=1048576\n  keep_unfinished=true", "topic retention orders --max-bytes 1MiB")
	run(exitViolation, "ttl must be a duration", "topic retention orders --ttl soon")
	run(exitPass, `"channel":"billing"`, "channel create orders billing --json")
	run(exitPass, "max_attempts=0", "channel policy orders billing --ordered")
	run(exitPass, "dead_letter_topic=orders.dead\n  honor_requeue_delay=false\n  max_reported_attempts=5", "channel policy orders billing --max-attempts 3")
	run(exitPass, "max_attempts=0\n  backoff=1s", "channel policy orders billing --max-attempts 0")
	run(exitPass, "no messages", "message peek orders billing --state dead")
	run(exitPass, "orders/billing has no policy", "channel policy orders billing --remove")

	first, delayed := publish("first\x1b", "--key", "k", "--header", "a:b"), publish("later", "--delay", "30d")
	if once := publish("once", "--idempotency-key", "x"); once != publish("twice", "--idempotency-key", "x") {
		t.Error("a repeated idempotency key gave a new ID")
	}
	run(exitPass, "key=\"k\"\n  a: \"b\"\n  \"first\\x1b\"\nthere may be more; continue with --from 0:1", "message peek orders billing --limit 1")
	run(exitPass, delayed+"  deferred", "message peek orders billing --state deferred")
	run(exitViolation, "MESSAGE_ALREADY_DUE", "message cancel orders "+first)
	run(exitViolation, "16 hexadecimal digits", "message cancel orders 7")
	run(exitPass, "cancelled message "+delayed, "message cancel orders "+delayed)
	run(exitPass, "deleted message "+first, "message delete orders "+first)

	run(exitPass, "repositioned channel orders/billing", "channel seek orders billing --to latest")
	run(exitPass, "no messages", "message peek orders billing")
	run(exitPass, "created", "channel create orders billing --start earliest")
	run(exitPass, "no messages", "message peek orders billing")
	run(exitViolation, "INVALID_POSITION", "channel create orders audit --start yesterday")
	run(exitViolation, "CHANNEL_NOT_FOUND", "message peek orders audit")
	run(exitPass, "created", "channel create orders audit --start -1h")
	run(exitPass, `"once"`, "message peek orders audit")
	run(exitPass, "paused channel", "channel pause orders audit")
	run(exitPass, "paused\n", "channel list orders")
	run(exitPass, "deleted topic orders", "topic delete orders")
	run(exitViolation, `there is no topic "orders"`, "topic list orders")
}

func TestTopicsFileIsCheckedAsAWholeAndApplied(t *testing.T) {
	run, node := queueCommands(t)
	write := func(text string) {
		if err := os.WriteFile("topics.yaml", []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	const valid = `topics:
  - name: orders
    partitions: 4
    retention: {max_age: 7d, max_bytes: 1GiB}
    channels:
      - name: billing
        policy:
          max_attempts: 3
          dead_letter_topic: dead
      - name: audit
  - name: dead
    channels:
      - {name: review, policy: {}}
`
	for _, test := range []struct{ old, replacement, want string }{
		{"max_attempts: 3", "max_attempts: many", "topics.yaml:8:25: max_attempts must be a whole number"},
		{"max_attempts", "max_attempt", `did you mean "max_attempts"`},
		{"name: audit", "name: billing", "topics.yaml:10:15: channel billing is listed twice"},
		{"policy: {}", "policy: {dead_letter_topic: orders}", "loop (orders to dead to orders)"},
	} {
		write(strings.Replace(valid, test.old, test.replacement, 1))
		run(exitUsage, test.want, "topic apply topics.yaml")
	}
	write(valid)
	run(exitPass, "set retention orders: max_age=168h max_bytes=1073741824", "topic apply topics.yaml --dry-run")
	var listed struct{ Topics []any }
	if err := json.Unmarshal(pipeCommand(t, nil, "topic", "list", "--json", "--http", node), &listed); err != nil || len(listed.Topics) != 0 {
		t.Fatalf("invalid files and a dry run created %v (%v)", listed.Topics, err)
	}
	run(exitPass, "made 8 changes", "topic apply topics.yaml")
	run(exitPass, "already matches", "topic apply topics.yaml")

	write(strings.Replace(valid, "max_attempts: 3", "max_attempts: 4", 1))
	run(exitPass, "set policy orders/billing: max_attempts=4 (was max_attempts=3)\nmade 1 change", "topic apply topics.yaml")
	write("topics: [{name: orders, partitions: 2}]")
	run(exitUsage, "exists with 4 partitions", "topic apply topics.yaml")
	write("topics: [{name: orders}]")
	run(exitPass, "already matches", "topic apply topics.yaml")
	run(exitPass, "remove retention orders", "topic apply topics.yaml --prune")
}
