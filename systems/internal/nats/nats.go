// Package nats runs NATS JetStream as a system under test, as one server or a cluster.
//
// A topic is a stream with a single subject, both named after the topic. A channel is a
// durable consumer that reads the stream from the start. A message's position is its stream
// sequence number.
//
// With the setting "source", the subject belongs to a second stream, TOPIC-source, from which
// the topic's stream copies its messages. A position is then the sequence number in that
// second stream.
package nats

import (
	"context"
	"path/filepath"
	"syscall"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"pestle/checker"
	"pestle/systems"
	"pestle/systems/internal/web"
	"pestle/systems/target"
	"pestle/workload"
)

// System is NATS.
type System struct {
	systems.Alone
	target.Target
}

// Log is a System whose streams retain messages after consumers acknowledge them. It
// implements systems.Keeper.
type Log struct{ System }

var (
	_ systems.Keeper          = Log{}
	_ systems.GracefulStopper = System{}
	_ systems.StopSignaler    = System{}
)

// New returns the NATS system for t. That is a System if streams drop acknowledged messages
// (NATS's interest and work-queue retention, or purges), and otherwise a Log.
func New(t target.Target) systems.System {
	if s := (System{Target: t}); s.queue() || s.allowsPurges() {
		return s
	}
	return Log{System{Target: t}}
}

func (s System) queue() bool { return s.retention() != jetstream.LimitsPolicy }

// Promises implements systems.System.
func (s System) Promises() systems.Promises {
	not := map[string]string{
		checker.AckFinality:      "NATS persists consumer acknowledgements asynchronously",
		checker.Punctual:         "NATS redelivers a requeued message only at its next periodic check",
		checker.AttemptsTruthful: "NATS's delivery count includes deliveries to expired pull (fetch) requests, which no consumer sees",
		checker.FlowControl:      "NATS limits in-flight messages for each pull request, not for each connection",
	}
	if s.Settings["double_ack"] == "final" && s.plainStream("").Replicas == 1 {
		not[checker.ConfirmedFinish] = "with one replica, NATS answers a double ack before it writes it"
	}
	if s.pushes() {
		not[checker.FlowControl] = "NATS limits in-flight messages for each push consumer, not for each connection"
		not[checker.AttemptsTruthful] = "NATS's delivery count includes messages that it pushed to a subscriber that was leaving"
	}
	promises := systems.Promises{Order: checker.OrderPartition, Not: not, Retention: s.limits(), Duplication: s.duplication()}
	if s.Size() > 1 { // a new leader does not mark messages that the old leader sent as redeliveries
		promises.Order = checker.OrderUndisturbed
	}
	promises.ReplicatesCounts = s.replicatesDeliveries()
	return promises
}

// replicatesDeliveries reports whether a channel's leader delivers only once a majority has stored that.
// A consumer with flow control does not wait for it.
func (s System) replicatesDeliveries() bool {
	isRecent := s.Target.Version == "" && !s.Existing() || s.Target.Version != "" && !systems.Before(s.Target.Version, "2.11")
	return isRecent && s.Size() >= 3 && s.plainStream("").Replicas >= 3 && s.consumerReplicas() == 0 && !s.pushes()
}

// resolvedVersion returns the version of the server that a run starts: the one that the
// target names, else the newest installed one, else the one on PATH. It is "" if unknown.
func (s System) resolvedVersion(ctx context.Context) string {
	if s.Target.Version != "" || len(s.Running) > 0 {
		return s.Target.Version
	}
	if dir, ok := systems.Installed(s.Kind, ""); ok {
		return filepath.Base(dir)
	}
	program, err := systems.Program(s.Target, "nats-server")
	if err != nil {
		return ""
	}
	return systems.ProgramVersion(ctx, systems.Command{Args: []string{program}})
}

// GracefulExitCodes implements systems.GracefulStopper. Servers before 2.11 can exit with 1
// after they have shut down on SIGTERM.
func (s System) GracefulExitCodes() []int {
	if systems.Before(s.resolvedVersion(context.Background()), "2.11") {
		return []int{1}
	}
	return nil
}

// StopSignal implements systems.StopSignaler. SIGUSR2 puts a server into lame duck mode, in
// which it hands over its leadership, closes its clients one by one, and then exits.
func (s System) StopSignal() syscall.Signal {
	if s.Settings["shutdown"] == "lame-duck" {
		return syscall.SIGUSR2
	}
	return syscall.SIGTERM
}

// Command implements systems.System.
func (s System) Command(n systems.Node, at systems.Site) (systems.Command, error) {
	program, err := systems.Program(s.Target, "nats-server")
	if err != nil {
		return systems.Command{}, err
	}
	return systems.Command{Args: append([]string{program}, s.Arguments(configOf(n, at), n, at)...)}, nil
}

// Ready implements systems.System.
func (System) Ready(ctx context.Context, n systems.Node) (ready bool, apart string) {
	if n.Call == "" {
		return pingJetStream(ctx, n) == nil, ""
	}
	return checkHealth(ctx, n) == nil, ""
}

// Version implements systems.System.
func (System) Version(ctx context.Context, n systems.Node) string {
	about, err := getVarz(ctx, n)
	if n.Call == "" {
		err = withJetStream(ctx, n, func(_ context.Context, js jetstream.JetStream) error {
			about.Version = js.Conn().ConnectedServerVersion()
			return nil
		})
	}
	if err != nil {
		return "unknown: " + err.Error()
	}
	return about.Version
}

// server is the part of a node's /varz response that identifies it.
type server struct {
	Version string    `json:"version"`
	Name    string    `json:"server_name"`
	Start   time.Time `json:"start"`
	Now     time.Time `json:"now"`
}

func getVarz(ctx context.Context, n systems.Node) (about server, err error) {
	err = web.Get(ctx, web.Anonymous(n), "/varz", nil, &about)
	return about, err
}

// Connect implements systems.System.
func (s System) Connect(_ string, config workload.ClientConfig, report func(workload.Event)) (workload.Client, error) {
	return s.open(config, report)
}
