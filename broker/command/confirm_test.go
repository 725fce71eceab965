package command

import (
	"io"
	"os"
	"strings"
	"testing"

	"pestle/internal/cli"
)

func TestTerminalIsAskedBeforeMessagesAreDiscarded(t *testing.T) {
	run, node := queueCommands(t)
	run(cli.ExitPass, "created", "topic create t")
	run(cli.ExitPass, "max_age", "topic retention t --max-age 1h")
	for range 3 {
		pipeCommand(t, []byte("x"), "message", "publish", "t", "--http", node)
	}
	if err := os.WriteFile("topics.yaml", []byte("topics: [{name: t, retention: {max_length: 5}}]"), 0o644); err != nil {
		t.Fatal(err)
	}
	defer func(real func(io.Reader) bool) { isTerminal = real }(isTerminal)
	isTerminal = func(io.Reader) bool { return true }
	for _, x := range []struct {
		line, answer, want string
		declined           bool
	}{
		{"channel create t c --start latest", "\n", "discards 3 unfinished messages", true},
		{"channel create t c --start 1", "y\n", "0 messages to replay, 1 unfinished message skipped", false},
		{"channel seek t c --to earliest", "", "1 message to replay", false},
		{"channel seek t c --to latest", "no\n", "discards 3 unfinished messages", true},
		{"channel seek t c --to latest --yes", "", "3 unfinished messages skipped", false},
		{"topic retention t --max-length 9", "", "max_length=9", false},
		{"topic retention t --max-age 0s", "", "discards 3 retained messages", true},
		{"topic retention t --remove", "", "discards 3 retained messages", true},
		{"topic apply topics.yaml", "", "discards 3 retained messages", true},
		{"topic apply topics.yaml", "yes\n", "this discards 3 retained messages", false},
	} {
		var out strings.Builder
		words := strings.Fields(x.line)
		cmd := channelCommand()
		if words[0] == "topic" {
			cmd = topicCommand()
		}
		cmd.SetArgs(append(words[1:], "--http", node))
		cmd.SetIn(strings.NewReader(x.answer))
		cmd.SetOut(&out)
		cmd.SetErr(&out)
		if err := cmd.ExecuteContext(t.Context()); (err != nil) != x.declined || !strings.Contains(out.String(), x.want) {
			t.Errorf("%s: %v\n%s", x.line, err, &out)
		}
	}
}

func TestAScriptDiscardsMessagesOnlyWithYes(t *testing.T) {
	b := startToolBroker(t)
	b.run("topic apply - --http HTTP", "topics: [{name: t, retention: {max_age: 1h}}]", cli.ExitPass, "")
	b.run("pub -nsqd-tcp-address TCP -topic t", "1\n2\n3\n", cli.ExitPass, "")
	b.run("channel create t c --start latest --http HTTP", "y\n", cli.ExitViolation, "discards 3 unfinished messages")
	b.run("channel create t c --start earliest --http HTTP", "", cli.ExitPass, "")
	b.run("channel create t c --start latest --http HTTP", "", cli.ExitPass, "") // the channel exists, and stays as it is
	b.run("channel seek t c --to latest --http HTTP", "y\n", cli.ExitViolation, "add --yes")
	b.run("channel seek t c --to latest --yes --http HTTP", "", cli.ExitPass, "3 unfinished messages skipped")
	b.run("topic retention t --remove --http HTTP", "", cli.ExitViolation, "discards 3 retained messages")
	b.run("topic apply - --http HTTP", "topics: [{name: t, retention: {max_length: 5}}]", cli.ExitViolation, "discards 3 retained messages")
	b.run("topic apply - --http HTTP --http "+startToolBroker(t).http, "topics: [{name: t, retention: {max_length: 5}}]", cli.ExitViolation, "discards 3 retained messages")
	b.run("channel seek t c --to earliest --http HTTP", "", cli.ExitPass, "3 messages to replay")
}
