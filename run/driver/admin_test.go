package driver

import (
	"context"
	"errors"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"pestle/checker"
	"pestle/faults"
	"pestle/history"
	"pestle/run"
	"pestle/scenarios"
	"pestle/services/app"
	"pestle/systems"
)

// topicStore is a system whose topics are lists in memory. Like Kafka, it refuses a name that
// differs from an existing one only in "." and "_".
type topicStore struct {
	systems.System
	bug    string
	topics map[string][]string
	trash  map[string][]string // the messages of the deleted topics, by folded name
}

func folded(topic string) string { return strings.ReplaceAll(topic, ".", "_") }

func (*topicStore) CollidingNames(base string) (a, b string) { return base + ".x", base + "_x" }

func (s *topicStore) CreateTopic(_ context.Context, n systems.Node, topic string) error {
	if n.Name == "broker-1" {
		return errors.New("not the controller")
	}
	for other := range s.topics {
		if other != topic && folded(other) == folded(topic) {
			return systems.ErrRefused
		}
	}
	if s.topics[topic] = nil; s.bug == "keeps messages" {
		s.topics[topic] = s.trash[folded(topic)]
	}
	return nil
}

func (s *topicStore) DeleteTopic(_ context.Context, _ systems.Node, topic string) error {
	if s.bug != "ignores deletes" {
		s.trash[folded(topic)] = s.topics[topic]
		delete(s.topics, topic)
	}
	return nil
}

func (s *topicStore) ListTopics(_ context.Context, n systems.Node) ([]string, error) {
	names := slices.Collect(maps.Keys(s.topics))
	if s.bug == "remembers topics" && n.Name == "broker-3" {
		names = append(names, strings.ReplaceAll(names[0], "_", "."))
	}
	return names, nil
}

func (s *topicStore) PublishTo(_ context.Context, _ systems.Node, topic string, bodies []string) error {
	if s.bug == "drops messages" && len(s.trash) > 0 {
		bodies = bodies[1:]
	}
	s.topics[topic] = append(s.topics[topic], bodies...)
	return nil
}

func (s *topicStore) ReadTopic(_ context.Context, _ systems.Node, topic string) ([]string, error) {
	bodies := s.topics[topic]
	s.topics[topic] = nil
	return bodies, nil
}

func (s *topicStore) Lagging(context.Context, []systems.Node, string) ([]systems.Lag, error) {
	if s.bug == "lags" {
		return []systems.Lag{{Node: "broker-3", Detail: "partition 0 is not in sync"}}, nil
	}
	return nil, nil
}

// recording returns a runner for three brokers, and a function that ends its history and
// returns the events.
func recording(t *testing.T, system systems.System, host Host) (*runner, func() []history.Event) {
	t.Helper()
	l := &runner{system: system, nodes: threeNodes, callbacks: make(chan func(), 64), ctx: t.Context(), activeFaults: map[int]faults.Fault{}}
	l.Options = Options{Dir: t.TempDir(), Host: host, Plan: scenarios.Plan{Workload: scenarios.Workload{Topic: "orders"}}}
	l.runtime = app.RuntimeOf(l.Plan.Service(), host, nil)
	l.shareCluster()
	for _, n := range l.nodes {
		l.cluster.started(n.Name, "")
	}
	path := filepath.Join(l.Dir, "harness.ndjson")
	var err error
	if l.history, err = newHistoryWriter(path); errors.Join(err, os.Mkdir(filepath.Join(l.Dir, "logs"), 0o755)) != nil {
		t.Fatal("cannot create the run directory")
	}
	return l, func() (events []history.Event) {
		if err := l.history.end(history.Event{Ev: history.Note, What: history.NoteTick}); err != nil {
			t.Fatal(err)
		}
		data, _ := os.ReadFile(path)
		for line := range strings.Lines(string(data)) {
			e, err := history.ParseLine([]byte(line))
			if err != nil {
				t.Fatal(err)
			}
			events = append(events, e)
		}
		return events
	}
}

// runUntil runs the main loop's callbacks until one of them queues an event of the given kind
// or fails. It reports false if timeout fires first.
func runUntil(l *runner, kind run.EventKind, timeout <-chan time.Time) bool {
	for l.failed == nil && !slices.ContainsFunc(l.pending, func(ev run.Event) bool { return ev.Kind == kind }) {
		select {
		case callback := <-l.callbacks:
			callback()
		case <-timeout:
			return false
		}
	}
	l.pending = nil
	return true
}

// The calls of a topics fault, and the audit after it, expose each defect of a system and
// accept a correct one.
func TestTopicCallsAreJudged(t *testing.T) {
	for bug, want := range map[string]string{
		"":                 "",
		"keeps messages":   "foreign-message-in-topic",
		"drops messages":   "new-topic-lost-message",
		"ignores deletes":  "call-had-no-effect",
		"remembers topics": "deleted-topic-returned",
		"lags":             "replica-never-caught-up",
	} {
		t.Run(bug, func(t *testing.T) {
			var events []history.Event
			synctest.Test(t, func(t *testing.T) {
				l, end := recording(t, &topicStore{bug: bug, topics: map[string][]string{}, trash: map[string][]string{}}, nil)
				all := []string{"broker-1", "broker-2", "broker-3"}
				for _, kind := range []run.TaskKind{run.TaskDeleteTopics, run.TaskCreateTopics, run.TaskAudit} {
					l.administer(faults.Fault{Ref: 1, Kind: faults.Topics, Names: faults.NamesColliding}, run.Task{Kind: kind, Brokers: all, Available: all[:2]})
					if !runUntil(l, run.Reconfigured, time.After(time.Minute)) {
						l.abandonTask(int64(time.Minute))
						break
					}
				}
				events = end()
			})
			c := checker.New(checker.Config{})
			for i := range events {
				if err := c.Observe(&events[i]); err != nil {
					t.Fatal(err)
				}
			}
			properties := c.Verdict().Properties
			p := properties[slices.IndexFunc(properties, func(p checker.Property) bool { return p.Slug == checker.AdminCalls })]
			switch {
			case want == "" && (p.Status != checker.Pass || p.Count("calls-refused") != 2 || p.Count("side-messages-read") != 12):
				t.Errorf("a correct system is judged %+v", p)
			case want != "" && (p.Total == 0 || p.Violations[0].Code != want):
				t.Errorf("got %+v, want the violation %s", p, want)
			}
		})
	}
}

// commandHost is a Host that only starts commands. Its brokers have the process ID 4242.
type commandHost struct{ Host }

func (commandHost) StartCommand(cmd *exec.Cmd) error { return cmd.Start() }

func (commandHost) Pid(context.Context, string) int { return 4242 }

func TestCommands(t *testing.T) {
	for name, c := range map[string]struct {
		fault faults.Fault
		notes []string // the ends of the notes' texts, after their kinds
		err   string
	}{
		"arguments are not passed to a shell": {
			fault: faults.Fault{Run: []string{"echo", "{node}:{pid}", "$HOME;${pid};{other}"}, Heal: []string{"printenv", "PESTLE_FAULT_TOPIC"}},
			notes: []string{"command succeeded: broker-2:4242 $HOME;${pid};{other}", "command succeeded: orders"},
		},
		"a program fails, and is healed": {
			fault: faults.Fault{Run: []string{"sh", "-c", "echo broken >&2; exit 3"}, Heal: []string{"true"}},
			notes: []string{"command-failed failed (exit status 3): broken", "command true succeeded"},
		},
		"a program times out": {
			fault: faults.Fault{Run: []string{"sleep", "3600"}, Timeout: 1},
			notes: []string{"command-failed failed (still running after its timeout of 1ns)"},
		},
		"the heal command fails": {
			fault: faults.Fault{Run: []string{"true"}, Heal: []string{"false"}},
			notes: []string{"command true succeeded", "command-failed failed (exit status 1)"}, err: "the fault may still be active",
		},
	} {
		t.Run(name, func(t *testing.T) {
			l, end := recording(t, nil, commandHost{})
			f := c.fault
			f.Ref, f.Kind, f.Target = 1, faults.Command, "broker-2"
			l.inject(f)
			runUntil(l, run.Imposed, nil)
			l.healCommand(f)
			runUntil(l, run.Lifted, nil)
			if (l.failed != nil) != (c.err != "") || l.failed != nil && !strings.Contains(l.failed.Error(), c.err) {
				t.Errorf("the run's error is %v, want %q", l.failed, c.err)
			}
			events := end()
			if !slices.EqualFunc(events[:len(events)-1], c.notes, func(e history.Event, want string) bool {
				what, text, _ := strings.Cut(want, " ")
				return e.What == what && strings.HasSuffix(e.Text, text)
			}) {
				t.Errorf("the notes are %+v, want %q", events, c.notes)
			}
		})
	}
}

// When a run ends during a command fault, the fault is healed and its background processes
// are killed.
func TestCommandIsHealedWhenTheRunEnds(t *testing.T) {
	l, end := recording(t, nil, commandHost{})
	defer end()
	pipe := filepath.Join(l.Dir, "pipe")
	if err := exec.Command("mkfifo", pipe).Run(); err != nil {
		t.Fatal(err)
	}
	l.inject(faults.Fault{
		Ref: 1, Kind: faults.Command, Target: "broker-1",
		Run: []string{"sh", "-c", `sleep 3600 >"$PESTLE_FAULT_RUN_DIR/pipe" &`}, Heal: []string{"touch", "{run_dir}/healed"},
	})
	reader, err := os.Open(pipe) // returns when the background process has opened the other end
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	if err := l.healCommands(); err != nil {
		t.Error(err)
	}
	if _, err := os.Stat(filepath.Join(l.Dir, "healed")); err != nil {
		t.Error(err)
	}
	_, _ = reader.Read(make([]byte, 1)) // returns only when the background process is dead
}
