package main

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pestle/campaign/stored"
	"pestle/checker"
	"pestle/internal/testport"
	"pestle/internal/testsize"
	"pestle/reports"
)

// timeline imitates one run of the Antithesis test template: it starts a broker, runs the
// template's commands by name, and kills processes in between.
type timeline struct {
	*testing.T
	dir, durability, tcp, http string
	broker                     *exec.Cmd
	env                        []string // overrides the environment of the template's commands
}

func newTimeline(t *testing.T, durability string) *timeline {
	t.Helper()
	l := &timeline{T: t, dir: t.TempDir(), durability: durability, tcp: testport.Address(t), http: testport.Address(t)}
	if err := os.Mkdir(filepath.Join(l.dir, "data"), 0o755); err != nil {
		t.Fatal(err)
	}
	l.startBroker()
	t.Cleanup(func() { l.end(l.broker) })
	return l
}

func (l *timeline) startBroker(flags ...string) {
	l.Helper()
	l.broker = exec.Command("pestle", "broker", "--tcp-address="+l.tcp, "--http-address="+l.http,
		"--data-path="+filepath.Join(l.dir, "data"), "--durability="+l.durability)
	l.broker.Args = append(l.broker.Args, flags...)
	if err := l.broker.Start(); err != nil {
		l.Fatal(err)
	}
	until(l.T, "the broker answers", func() bool {
		answer, err := http.Get("http://" + l.http + "/ping")
		if err != nil {
			return false
		}
		answer.Body.Close()
		return answer.StatusCode == http.StatusOK
	})
}

// end kills a process and waits for it.
func (l *timeline) end(c *exec.Cmd) {
	_ = c.Process.Kill() // the process may have exited already
	_ = c.Wait()         // the error only reports the kill signal
}

func (l *timeline) start(name string) *exec.Cmd {
	l.Helper()
	c := exec.Command(name)
	c.Env = append(os.Environ(), "PESTLE_NSQD_TCP="+l.tcp, "PESTLE_NSQD_HTTP="+l.http,
		"PESTLE_STATE="+l.state(), "PESTLE_DRAIN_WITHIN=45s", "ANTITHESIS_OUTPUT_DIR="+l.dir)
	c.Env = append(c.Env, l.env...)
	c.Stderr = new(bytes.Buffer)
	if err := c.Start(); err != nil {
		l.Fatal(err)
	}
	return c
}

func (l *timeline) state() string { return filepath.Join(l.dir, "workload") }

// finish waits for a command and fails the test unless it exits with code.
func (l *timeline) finish(c *exec.Cmd, code int) string {
	l.Helper()
	_ = c.Wait() // the exit code is checked below
	said := fmt.Sprint(c.Stderr)
	if got := c.ProcessState.ExitCode(); got != code {
		l.Fatalf("%s ended with %d, want %d: %s", c.Args[0], got, code, said)
	}
	return said
}

func (l *timeline) run(name string) { l.Helper(); l.finish(l.start(name), exitPass) }

// until waits until text appears in any history file.
func (l *timeline) until(what, text string) {
	l.Helper()
	until(l.T, what, func() bool {
		files, _ := filepath.Glob(filepath.Join(l.state(), "history", "*.ndjson")) // the pattern is valid, so Glob cannot fail
		for _, path := range files {
			if content, err := os.ReadFile(path); err == nil && strings.Contains(string(content), text) {
				return true
			}
		}
		return false
	})
}

// The broker and the Antithesis workload commands are killed repeatedly. Every command that
// is not killed must exit with 0, and the verdict must be a pass.
func TestTheTestTemplate(t *testing.T) {
	testsize.Large(t)
	t.Parallel()
	l := newTimeline(t, "fsync")
	l.run("first_topic")
	drivers := []*exec.Cmd{
		l.start("parallel_driver_produce"), l.start("parallel_driver_produce"),
		l.start("parallel_driver_consume"), l.start("parallel_driver_consume"),
	}
	killed := []*exec.Cmd{l.start("parallel_driver_produce"), l.start("parallel_driver_consume")}
	l.until("a message is consumed", `"ev":"consume"`)
	l.end(l.broker)
	drivers = append(drivers, l.start("parallel_driver_produce")) // retried publishes are checked too
	l.until("a send is tried again", `"try":2,"topic"`)
	l.startBroker()
	for _, c := range killed {
		l.end(c)
	}
	l.run("anytime_health")
	for _, c := range drivers {
		l.finish(c, exitPass)
	}
	l.run("parallel_driver_produce") // a backlog that is certain to meet a restart
	l.end(l.broker)
	l.startBroker()
	l.run("eventually_drained")
	l.run("finally_verdict")
	v, err := stored.ReadVerdict(l.state())
	if err != nil || v.Status != reports.Passed || v.Totals.Acked == 0 {
		t.Errorf("verdict %s (%s), %v, of %d acked messages; want a pass", v.Status, v.Reason, err, v.Totals.Acked)
	}
	lines, err := os.ReadFile(filepath.Join(l.dir, "sdk.jsonl"))
	for _, property := range checker.Core() {
		want := `"id":"` + property + `","hit":true,"must_hit":true,"condition":true`
		if err != nil || !bytes.Contains(lines, []byte(want)) {
			t.Errorf("sdk.jsonl (%v) lacks %s", err, want)
		}
	}
}

// A broker that was never restarted has not shown that it stores anything.
func TestTheTestTemplateNeedsARestart(t *testing.T) {
	testsize.Large(t)
	t.Parallel()
	l := newTimeline(t, "memory")
	for _, name := range []string{"first_topic", "parallel_driver_produce", "finally_verdict"} {
		l.run(name)
	}
	v, err := stored.ReadVerdict(l.state())
	if err != nil || v.Status != reports.Inconclusive || !strings.Contains(v.Reason, "no restart of a broker was seen") {
		t.Errorf("verdict %s (%s), %v; want it inconclusive for lack of a restart", v.Status, v.Reason, err)
	}
}

// The final command detects that a broker has lost acknowledged messages.
func TestTheTestTemplateFindsALoss(t *testing.T) {
	testsize.Large(t)
	t.Parallel()
	l := newTimeline(t, "memory")
	l.run("first_topic")
	producing := l.start("parallel_driver_produce")
	l.until("a message is acked", `"ev":"ack"`)
	l.finish(producing, exitPass)
	l.end(l.broker)
	// The kill alone loses nothing if the broker has just written its buffer.
	data := filepath.Join(l.dir, "data")
	if err := errors.Join(os.RemoveAll(data), os.Mkdir(data, 0o755)); err != nil {
		t.Fatal(err)
	}
	l.startBroker()
	l.run("first_topic") // recreate the topic, so that the final command can consume from it
	said := l.finish(l.start("finally_verdict"), exitViolation)
	if !strings.Contains(said, "violation of "+checker.NoDataLoss) {
		t.Errorf("it says %q, want a violation of %s", said, checker.NoDataLoss)
	}
	lines, err := os.ReadFile(filepath.Join(l.dir, "sdk.jsonl"))
	if want := `"id":"no-data-loss","hit":true,"must_hit":true,"condition":false`; err != nil || !bytes.Contains(lines, []byte(want)) {
		t.Errorf("sdk.jsonl (%v) lacks %s", err, want)
	}
}

// A broker that stays stalled after a kill fails a progress property, in the middle of a test and
// at its end.
func TestTheTestTemplateFindsAStall(t *testing.T) {
	testsize.Large(t)
	t.Parallel()
	for property, restart := range map[string]func(*timeline){
		checker.ProducerProgress: func(l *timeline) { l.startBroker("--max-msg-size=1") },
		checker.ConsumerProgress: func(l *timeline) {
			l.startBroker()
			until(l.T, "the channel is paused", func() bool {
				answer, err := http.Post("http://"+l.http+"/channel/pause?topic=pestle-composer&channel=shared", "", nil)
				return err == nil && answer.Body.Close() == nil && answer.StatusCode == http.StatusOK
			})
		},
	} {
		t.Run(property, func(t *testing.T) {
			t.Parallel()
			l := newTimeline(t, "fsync")
			stop := filepath.Join(l.dir, "stop-faults")
			if err := os.WriteFile(stop, []byte("#!/bin/sh\necho \"$1\" >>\"$0.log\"\n"), 0o700); err != nil {
				t.Fatal(err)
			}
			l.env = []string{"PESTLE_DRAIN_WITHIN=12s", "ANTITHESIS_STOP_FAULTS=" + stop}
			l.run("first_topic")
			l.run("parallel_driver_produce")
			l.end(l.broker)
			restart(l)
			const checkedLongAgo = `{"property":"producer-progress","began":1}` + "\n" // so the next check is due
			if err := os.WriteFile(filepath.Join(l.state(), "progress.ndjson"), []byte(checkedLongAgo), 0o600); err != nil {
				t.Fatal(err)
			}
			for _, name := range []string{"anytime_health", "eventually_drained"} {
				if said := l.finish(l.start(name), exitViolation); !strings.Contains(said, "violation of "+property) {
					t.Errorf("%s says %q, want a violation of %s", name, said, property)
				}
			}
			if asked, err := os.ReadFile(stop + ".log"); string(asked) != "22\n34\n" {
				t.Errorf("the faults were stopped for %q seconds (error: %v), want 22 and 34", asked, err)
			}
		})
	}
}

// The template's scripts, and the links of earlier releases, run the command that they are named after.
func TestTheTestTemplatesFiles(t *testing.T) {
	const path = "/opt/antithesis/test/v1/pestle/first_topic"
	for _, line := range [][]string{{path}, {"/pestle", "antithesis", path}, {"pestle", "antithesis", "first_topic"}} {
		if got := arguments(line); !slices.Equal(got, []string{"antithesis", "first_topic"}) {
			t.Errorf("%q runs %q", line, got)
		}
	}
}

// The Antithesis workload commands succeed even if no broker is reachable. Only the final
// command requires a broker.
func TestTheTestTemplateWithoutABroker(t *testing.T) {
	testsize.Large(t)
	t.Parallel()
	l := newTimeline(t, "fsync")
	l.run("first_topic")
	l.end(l.broker)
	for _, c := range []*exec.Cmd{l.start("parallel_driver_consume"), l.start("parallel_driver_produce"), l.start("anytime_health")} {
		l.finish(c, exitPass)
	}
	l.startBroker()
	l.run("eventually_drained")
}

// The stop-faults command can be invoked through a symlink to the pestle binary, and
// reports each error in one line.
func TestStopFaultsByItsName(t *testing.T) {
	for _, c := range []struct {
		args []string
		dir  string
		code int
		want string
	}{
		{[]string{"soon"}, "", exitUsage, `stop-faults "soon": SECONDS must be a whole number from 1 to 3600`},
		{[]string{"0"}, "", exitUsage, "must be a whole number"},
		{nil, "", exitUsage, "missing argument SECONDS"},
		{[]string{"5"}, "", exitHarness, "cannot stop faults: no Pestle run is active: PESTLE_QUIET_DIR is not set"},
		{[]string{"5"}, t.TempDir(), exitHarness, "is not a run's directory for stop-faults requests"},
	} {
		cmd := exec.Command("stop-faults", c.args...)
		cmd.Env = append(os.Environ(), "PESTLE_QUIET_DIR="+c.dir)
		out, _ := cmd.CombinedOutput() // the exit code is checked below
		if code := cmd.ProcessState.ExitCode(); code != c.code || !strings.Contains(string(out), c.want) || strings.Count(string(out), "\n") != 1 {
			t.Errorf("%q: code %d and %q; want %d and one line with %q", c.args, code, out, c.code, c.want)
		}
	}
}

// someKills is a short scenario that kills processes throughout the run.
const someKills = `
name: some-kills
about: Kills for some seconds.
worlds: [process]
target: {kind: pestle}
workload:
  topic: orders
  delivery: at-least-once
  producers: {count: 1, rate: 50/s, pending: 4}
  payload: 100..200
  defer: {share: 30%, by: 1s..2s} # so that each kill meets a backlog
  send: {timeout: 400ms, tries: 4, backoff: 50ms}
  channels:
    - {name: ordered, consumers: 1, in_flight: 1}
  msg_timeout: 2s
phases:
  warm_up: {acks: 10, within: 60s}
  chaos: 8s
  recovery: 30s
  drain: 60s
faults:
  - {kind: kill, target: broker, for: 100ms}
  - {kind: kill, target: broker, for: 100ms}
  - {kind: kill, target: producer, for: 100ms}
  - {kind: kill, target: consumer, for: 100ms}
properties: [no-data-corruption, no-phantom-messages, no-data-loss]
`

// When a process of a real run calls stop-faults, no planned fault starts, and the run
// still passes.
func TestStopFaultsInARun(t *testing.T) {
	testsize.Large(t)
	t.Parallel()
	dir, scenario := filepath.Join(t.TempDir(), "run"), filepath.Join(t.TempDir(), "kills.yaml")
	if err := os.WriteFile(scenario, []byte(someKills), 0o600); err != nil {
		t.Fatal(err)
	}
	harness := exec.Command("pestle", "run", scenario, "--world", "process", "--out", dir)
	var out bytes.Buffer
	harness.Stdout, harness.Stderr = &out, &out
	if err := harness.Start(); err != nil {
		t.Fatal(err)
	}
	own := filepath.Join(dir, "history", "harness.ndjson")
	read := func() string {
		content, err := os.ReadFile(own)
		if err != nil {
			return ""
		}
		return string(content)
	}
	until(t, "a fault takes effect", func() bool { return strings.Contains(read(), `"edge":"effective"`) })
	ask := exec.Command(filepath.Join(dir, "quiet", "stop-faults"), "3")
	ask.Env = append(os.Environ(), "PESTLE_QUIET_DIR="+filepath.Join(dir, "quiet"))
	said, err := ask.CombinedOutput()
	if err != nil || !strings.HasPrefix(string(said), "faults stopped for 3 s") {
		t.Errorf("it says %q, %v", said, err)
	}
	before := read()
	if !strings.Contains(before, `"what":"quiet"`) || strings.Count(before, `"edge":"effective"`) != strings.Count(before, `"edge":"ended"`) {
		t.Errorf("it returned before quiet was in the history and every fault had ended:\n%s", before)
	}
	if err := harness.Wait(); err != nil {
		t.Errorf("the run: %v: %s", err, out.String())
	}
	_, window, _ := strings.Cut(read(), `"what":"quiet"`)
	window, _, ended := strings.Cut(window, `"what":"quiet-end"`)
	if !ended || strings.Contains(window, `"ev":"fault"`) {
		t.Errorf("a fault in the quiet that was asked for:\n%s", window)
	}
}
