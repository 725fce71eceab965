// Package nats runs NATS JetStream as a system under test, as one server or a cluster of
// three.
//
// A topic is a stream with a single subject, both named after the topic. A channel is a
// durable consumer that reads the stream from the start. A message's position is its stream
// sequence number.
package nats

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/nats-io/nats.go/jetstream"
	"golang.org/x/sync/errgroup"

	"pestle/checker"
	"pestle/history"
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
)

// New returns the NATS system for t. That is a System if streams drop acknowledged messages
// (NATS's interest retention), and otherwise a Log.
func New(t target.Target) systems.System {
	if s := (System{Target: t}); s.queue() {
		return s
	}
	return Log{System{Target: t}}
}

func (s System) queue() bool { return s.Settings["retention"] == "interest" }

// Promises implements systems.System.
func (s System) Promises() systems.Promises {
	not := map[string]string{
		checker.AckFinality:      "NATS persists consumer acknowledgements asynchronously",
		checker.Punctual:         "NATS redelivers a requeued message only at its next periodic check",
		checker.AttemptsTruthful: "NATS's delivery count includes deliveries to expired pull (fetch) requests, which no consumer sees",
		checker.FlowControl:      "NATS limits in-flight messages for each pull request, not for each connection",
	}
	if s.Size() > 1 { // a new leader does not mark messages that the old leader sent as redeliveries
		return systems.Promises{Order: checker.OrderUndisturbed, Not: not}
	}
	return systems.Promises{Order: checker.OrderPartition, Not: not}
}

// Prepare implements systems.System. It writes a configuration file for each server.
func (s System) Prepare(ctx context.Context, at systems.Site) error {
	var routes []string
	sync := ""
	if s.Settings["sync_interval"] == "always" {
		if version := s.resolvedVersion(ctx); systems.Before(version, "2.10") {
			return fmt.Errorf("NATS %s does not support sync_interval: always, which needs 2.10 or later; set target.settings.sync_interval=2m", version)
		}
		sync = ", sync_interval: always"
	}
	for _, n := range at.Nodes {
		routes = append(routes, "nats://"+n.Peer)
	}
	for _, n := range at.Nodes {
		text := fmt.Sprintf("server_name: %s\nlisten: %q\nhttp: %q\njetstream { store_dir: %q%s }\n",
			n.Name, n.TCP, n.HTTP, at.Data(n), sync)
		text += "max_payload: 2MB\n" // fits the workload's largest message (1 MiB) plus its header
		if len(at.Nodes) > 1 {
			text += fmt.Sprintf("cluster { name: pestle, listen: %q, routes: [%s] }\n", n.Peer, strings.Join(routes, ", "))
		}
		if err := os.WriteFile(configOf(n, at), []byte(text), 0o644); err != nil {
			return fmt.Errorf("configure %s: %w", n.Name, err)
		}
	}
	return nil
}

// resolvedVersion returns the version of the server that a run starts: the one that the
// target names, else the newest installed one, else the one on PATH. It is "" if unknown.
func (s System) resolvedVersion(ctx context.Context) string {
	if s.Target.Version != "" {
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
	if len(s.Running) == 0 && systems.Before(s.resolvedVersion(context.Background()), "2.11") {
		return []int{1}
	}
	return nil
}

func configOf(n systems.Node, at systems.Site) string { return filepath.Join(at.Dir, n.Name+".conf") }

// Command implements systems.System.
func (s System) Command(n systems.Node, at systems.Site) (systems.Command, error) {
	program, err := systems.Program(s.Target, "nats-server")
	if err != nil {
		return systems.Command{}, err
	}
	return systems.Command{Args: append([]string{program, "-c", configOf(n, at)}, s.Flags...)}, nil
}

// Ready implements systems.System.
func (System) Ready(ctx context.Context, n systems.Node) (ready bool, apart string) {
	return web.Get(ctx, n, "/healthz", nil, nil) == nil, ""
}

// Version implements systems.System.
func (System) Version(ctx context.Context, n systems.Node) string {
	about, err := getVarz(ctx, n)
	if err != nil {
		return "unknown: " + err.Error()
	}
	return about.Version
}

// server is the part of a node's /varz response that identifies it.
type server struct {
	Version string `json:"version"`
	Name    string `json:"server_name"`
}

func getVarz(ctx context.Context, n systems.Node) (about server, err error) {
	err = web.Get(ctx, n, "/varz", nil, &about)
	return about, err
}

// Connect implements systems.System.
func (s System) Connect(_ string, config workload.ClientConfig, report func(workload.Event)) (workload.Client, error) {
	return open(config, report)
}

// Create implements systems.System.
func (s System) Create(ctx context.Context, n systems.Node, topic, channel string) error {
	conn, err := connect("harness", []workload.Broker{{Name: n.Name, Address: n.TCP}}, nil)
	if err != nil {
		return err
	}
	defer conn.Close()
	js, err := jetstream.New(conn)
	if err != nil {
		return err
	}
	if channel != "" {
		_, err = js.CreateOrUpdateConsumer(ctx, topic, consumerConfig(channel, 0))
	} else {
		_, err = js.CreateOrUpdateStream(ctx, s.stream(topic))
	}
	if failure, ok := errors.AsType[*jetstream.APIError](err); ok && failure.Code == 400 && failure.ErrorCode != noPeers {
		return fmt.Errorf("%w: create %s %s: %w", systems.ErrRefused, topic, channel, err)
	}
	return err
}

// noPeers is the API error code that a cluster returns while its servers are still
// discovering each other.
const noPeers jetstream.ErrorCode = 10005

func (s System) stream(topic string) jetstream.StreamConfig {
	config := jetstream.StreamConfig{Name: topic, Subjects: []string{topic}, Replicas: 1}
	if s.Settings["storage"] == "memory" {
		config.Storage = jetstream.MemoryStorage
	}
	if s.queue() {
		config.Retention = jetstream.InterestPolicy
	}
	if s.Settings["replicas"] == "all" {
		config.Replicas = s.Copies()
	}
	return config
}

// Survey implements systems.System. It takes the state of each stream and consumer only
// from the node that leads it.
func (s System) Survey(ctx context.Context, nodes []systems.Node, topic string) history.Survey {
	found := history.Survey{}
	names := map[string]string{} // maps NATS server names to Pestle's node names
	for _, n := range nodes {
		names[n.Name] = n.Name
		if len(s.Running) > 0 {
			if about, err := getVarz(ctx, n); err == nil {
				names[about.Name] = n.Name
			}
		}
	}
	for _, n := range nodes {
		var js struct {
			Meta struct {
				Leader string `json:"leader"`
			} `json:"meta_cluster"`
			Accounts []struct {
				Streams []struct {
					Name      string  `json:"name"`
					Cluster   cluster `json:"cluster"`
					Consumers []struct {
						Name    string  `json:"name"`
						Cluster cluster `json:"cluster"`
						Pending int64   `json:"num_pending"`
						Unacked int64   `json:"num_ack_pending"`
					} `json:"consumer_detail"`
				} `json:"stream_detail"`
			} `json:"account_details"`
		}
		if web.Get(ctx, n, "/jsz", map[string]string{"accounts": "true", "streams": "true", "consumers": "true"}, &js) != nil {
			continue
		}
		if found.Metadata = names[js.Meta.Leader]; s.Size() == 1 {
			found.Metadata = n.Name
		}
		for _, a := range js.Accounts {
			for _, stream := range a.Streams {
				if stream.Name != topic {
					continue
				}
				if stream.Cluster.ledBy(n, names, s.Size()) {
					found.Leader = n.Name
				}
				for _, c := range stream.Consumers {
					if !c.Cluster.ledBy(n, names, s.Size()) {
						continue
					}
					if found.Left == nil {
						found.Left = map[string]int64{}
					}
					found.Left[c.Name] = c.Pending + c.Unacked
				}
			}
		}
	}
	return found
}

// Kept implements systems.Keeper.
func (Log) Kept(ctx context.Context, nodes []systems.Node, topic string, each func(id, position string)) error {
	var brokers []workload.Broker
	for _, n := range nodes {
		brokers = append(brokers, workload.Broker{Name: n.Name, Address: n.TCP})
	}
	conn, err := connect("harness", brokers, nil)
	if err != nil {
		return err
	}
	defer conn.Close()
	js, err := jetstream.New(conn)
	if err != nil {
		return err
	}
	stream, err := js.Stream(ctx, topic)
	if errors.Is(err, jetstream.ErrStreamNotFound) {
		return nil // a deleted stream has no messages
	}
	if err != nil {
		return err
	}
	state := stream.CachedInfo().State
	for from := max(1, state.FirstSeq); from <= state.LastSeq; from += readAtOnce {
		batch := make([]*jetstream.RawStreamMsg, min(readAtOnce, state.LastSeq-from+1))
		var all errgroup.Group
		for i := range batch {
			all.Go(func() (err error) {
				if batch[i], err = stream.GetMsg(ctx, from+uint64(i)); errors.Is(err, jetstream.ErrMsgNotFound) {
					return nil
				}
				return err
			})
		}
		if err := all.Wait(); err != nil {
			return err
		}
		for _, m := range batch {
			if m != nil {
				found, _, _ := workload.Decode(topic, "", m.Data) // a corrupt message yields the zero ID
				each(found.ID.String(), positionOf(m.Sequence))
			}
		}
	}
	return nil
}

// readAtOnce is the number of messages that Kept requests concurrently. Reading a run's
// messages one by one can take a minute on a busy machine.
const readAtOnce = 64

// positionOf formats a stream sequence number as a position in a single-partition log.
func positionOf(sequence uint64) string { return "0/" + strconv.FormatUint(sequence, 10) }

// cluster is the replication state of a stream or consumer in a /jsz response.
type cluster struct {
	Leader string `json:"leader"`
}

// ledBy reports whether n leads the stream or consumer. A standalone server names no leader
// and counts as the leader. In a cluster, an empty name means that no leader is elected
// yet, and the followers' pending counts of 0 are meaningless.
func (c cluster) ledBy(n systems.Node, names map[string]string, size int) bool {
	return names[c.Leader] == n.Name || c.Leader == "" && size == 1
}

// Replace implements systems.System.
func (System) Replace(context.Context, []systems.Node, systems.Node, systems.Node) error {
	return fmt.Errorf("%w: Pestle does not implement replacing a NATS server", systems.ErrRefused)
}
