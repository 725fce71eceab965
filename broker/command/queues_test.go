package command

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"pestle/internal/cli"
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
	run(cli.ExitPass, "created topic orders", "topic create orders")
	run(cli.ExitViolation, "PARTITION_COUNT_MISMATCH", "topic create orders --partitions 2")
	run(cli.ExitPass, "orders has no retention", "topic retention orders")
	run(cli.ExitPass, "max_age=168h\n  keep_unfinished=true", "topic retention orders --max-age 7d")
	run(cli.ExitPass, "keep_unfinished=false", "topic retention orders --keep-unfinished=false")
	run(cli.ExitPass, "max_age=24h\n  keep_unfinished=false", "topic retention orders --max-age 1d")
	run(cli.ExitPass, "orders has no retention", "topic retention orders --max-age 0s")
	run(cli.ExitPass, "keep_unfinished=true", "topic retention orders --max-age 7d")
	run(cli.ExitPass, "max_age=168h\n  max_bytes=1048576\n  keep_unfinished=true", "topic retention orders --max-bytes 1MiB")
	run(cli.ExitViolation, "ttl must be a duration", "topic retention orders --ttl soon")
	run(cli.ExitPass, `"channel":"billing"`, "channel create orders billing --json")
	run(cli.ExitPass, "max_attempts=0", "channel policy orders billing --ordered")
	run(cli.ExitPass, "dead_letter_topic=orders.dead\n  honor_requeue_delay=false\n  max_reported_attempts=5", "channel policy orders billing --max-attempts 3")
	run(cli.ExitPass, "max_attempts=0\n  backoff=1s", "channel policy orders billing --max-attempts 0")
	run(cli.ExitPass, "no messages", "message peek orders billing --state dead --contains x")
	run(cli.ExitPass, `"chosen":2`, "channel redrive orders billing --from orders.dead --id 0000200000000000,0000200000000001 --json")
	run(cli.ExitViolation, "ids must be a list", "channel redrive orders billing --from orders.dead --id=")
	run(cli.ExitPass, "orders/billing has no policy", "channel policy orders billing --remove")

	first, delayed := publish("first\x1b", "--key", "k", "--header", "a:b"), publish("later", "--delay", "30d")
	if once := publish("once", "--idempotency-key", "x"); once != publish("twice", "--idempotency-key", "x") {
		t.Error("a repeated idempotency key gave a new ID")
	}
	run(cli.ExitPass, "key=\"k\"\n  a: \"b\"\n  \"first\\x1b\"\nthere may be more; continue with --from 0:1", "message peek orders billing --limit 1")
	run(cli.ExitPass, delayed+"  deferred", "message peek orders billing --state deferred")
	run(cli.ExitViolation, "MESSAGE_ALREADY_DUE", "message cancel orders "+first)
	run(cli.ExitViolation, "16 hexadecimal digits", "message cancel orders 7")
	run(cli.ExitPass, "cancelled message "+delayed, "message cancel orders "+delayed)
	run(cli.ExitPass, "deleted message "+first, "message delete orders "+first)

	run(cli.ExitPass, "repositioned channel orders/billing", "channel seek orders billing --to latest --yes")
	run(cli.ExitPass, "no messages", "message peek orders billing")
	run(cli.ExitPass, "created", "channel create orders billing --start earliest")
	run(cli.ExitPass, "no messages", "message peek orders billing")
	run(cli.ExitViolation, "INVALID_POSITION", "channel create orders audit --start yesterday")
	run(cli.ExitViolation, "CHANNEL_NOT_FOUND", "message peek orders audit")
	run(cli.ExitPass, "created", "channel create orders audit --start -1h")
	run(cli.ExitPass, `"once"`, "message peek orders audit")
	run(cli.ExitPass, "paused channel", "channel pause orders audit")
	run(cli.ExitPass, "paused\n", "channel list orders")
	run(cli.ExitPass, "deleted topic orders", "topic delete orders")
	run(cli.ExitViolation, `there is no topic "orders"`, "topic list orders")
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
		run(cli.ExitUsage, test.want, "topic apply topics.yaml")
	}
	write(valid)
	run(cli.ExitPass, "set retention orders: max_age=168h max_bytes=1073741824", "topic apply topics.yaml --dry-run")
	var listed struct{ Topics []any }
	if err := json.Unmarshal(pipeCommand(t, nil, "topic", "list", "--json", "--http", node), &listed); err != nil || len(listed.Topics) != 0 {
		t.Fatalf("invalid files and a dry run created %v (%v)", listed.Topics, err)
	}
	run(cli.ExitPass, "made 8 changes", "topic apply topics.yaml")
	run(cli.ExitPass, "already matches", "topic apply topics.yaml")

	write(strings.Replace(valid, "max_attempts: 3", "max_attempts: 4", 1))
	run(cli.ExitPass, "set policy orders/billing: max_attempts=4 (was max_attempts=3)\nmade 1 change", "topic apply topics.yaml")
	write("topics: [{name: orders, partitions: 2}]")
	run(cli.ExitUsage, "exists with 4 partitions", "topic apply topics.yaml")
	write("topics: [{name: orders}]")
	run(cli.ExitPass, "already matches", "topic apply topics.yaml")
	run(cli.ExitPass, "remove retention orders", "topic apply topics.yaml --prune")
}
