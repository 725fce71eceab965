package nats

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"pestle/internal/wait"
	"pestle/systems"
	"pestle/systems/internal/stored"
	"pestle/systems/internal/web"
)

// This file reads each replica of a stream by making it the leader. Only a leader answers a request
// for a message. A consumer could read a follower, but would change what a queue retains.

var _ systems.ReplicaReader = System{}

const (
	// turnWithin is how long the next replica may take to catch up, be elected and apply its log.
	turnWithin = 20 * time.Second
	turnPoll   = 100 * time.Millisecond

	// A leader that cannot report its Raft log has applied it when its stream has not grown for this long.
	appliedAfter = 2 * time.Second
)

// streamInfo is a leader's response to STREAM.INFO.
type streamInfo struct {
	Group struct {
		raftGroup
		Name string `json:"raft_group"` // "" in old releases
	} `json:"cluster"`
	State struct {
		Last uint64 `json:"last_seq"`
	} `json:"state"`
}

// servers returns the names of the servers that have a replica.
func (i streamInfo) servers() []string {
	names := []string{i.Group.Leader}
	for _, p := range i.Group.Peers {
		names = append(names, p.Name)
	}
	return names
}

// rotation reads the replicas of one stream.
type rotation struct {
	js     jetstream.JetStream
	stream string
	nodes  map[string]systems.Node // by server name
	alone  bool                    // the server has no cluster

	info   streamInfo // the latest that names a leader
	read   map[string][]systems.StoredMessage
	failed map[string]error // by server, why its latest turn failed
}

// ReadReplicas implements systems.ReplicaReader. It leaves the stream with another leader.
func (s System) ReadReplicas(ctx context.Context, members []systems.Node, topic string, _ []string) ([]systems.ReplicaContent, error) {
	js, err := dialAny(members)
	if err != nil {
		return nil, err
	}
	defer js.Conn().Close()
	r := rotation{
		js: js, stream: topic, nodes: s.byServerName(members), alone: s.Size() == 1,
		read: map[string][]systems.StoredMessage{}, failed: map[string]error{},
	}
	for deadline := time.Now().Add(turnWithin); time.Now().Before(deadline); {
		before := len(r.read)
		err = r.step(ctx)
		if len(r.read) > before {
			deadline = time.Now().Add(turnWithin)
		}
		done := err == nil && !slices.ContainsFunc(r.info.servers(), r.isUnread)
		if done || !wait.Sleep(ctx, turnPoll) {
			break
		}
	}
	if r.info.Group.Leader == "" {
		return nil, fmt.Errorf("find the replicas of stream %s: %w", topic, err)
	}
	return r.contents(), nil
}

// byServerName returns the nodes by the names that the cluster has for them.
func (s System) byServerName(members []systems.Node) map[string]systems.Node {
	nodes := map[string]systems.Node{}
	for _, n := range members {
		if !s.ConfiguredElsewhere() {
			nodes[n.Name] = n
		} else if js, err := dial(n); err == nil {
			nodes[js.Conn().ConnectedServerName()] = n
			js.Conn().Close()
		}
	}
	return nodes
}

func (r *rotation) isUnread(server string) bool {
	_, read := r.read[server]
	return !read
}

// step reads the leader's replica unless that is done, and then asks for a leader that is unread.
func (r *rotation) step(ctx context.Context) error {
	info, err := r.describe(ctx)
	if err != nil {
		return err
	}
	r.info = info
	if leader := info.Group.Leader; r.isUnread(leader) {
		messages, err := r.readLeader(ctx)
		r.failed[leader] = err
		if err == nil {
			r.read[leader] = messages
		}
	}
	next := slices.IndexFunc(info.Group.Peers, func(p raftPeer) bool { return p.Current && r.isUnread(p.Name) })
	if next < 0 {
		return nil
	}
	return stepDown(ctx, r.js, "STREAM.LEADER.STEPDOWN."+r.stream, info.Group.Peers[next].Name)
}

// describe asks the stream's leader. Nobody answers during an election, so it gives up early.
func (r *rotation) describe(ctx context.Context) (info streamInfo, err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if err := call(ctx, r.js, "STREAM.INFO."+r.stream, nil, &info); err != nil {
		return info, err
	}
	if r.alone {
		info.Group.Leader = r.js.Conn().ConnectedServerName()
	}
	if info.Group.Leader == "" {
		return info, fmt.Errorf("stream %s has no leader", r.stream)
	}
	return info, nil
}

var errDeposed = errors.New("it lost the leadership")

// readLeader returns the leader's messages. It fails unless that server led throughout.
func (r *rotation) readLeader(ctx context.Context) (messages []systems.StoredMessage, err error) {
	term, err := r.awaitApplied(ctx)
	if err != nil {
		return nil, err
	}
	stream, err := r.js.Stream(ctx, r.stream)
	if err != nil {
		return nil, err
	}
	err = readStream(ctx, stream, func(m *jetstream.RawStreamMsg) {
		messages = append(messages, stored.Message(r.stream, m.Data, positionIn(m.Header, m.Sequence)))
	})
	if err != nil {
		return nil, err
	}
	if term != 0 {
		log, err := r.leaderLog(ctx)
		if err == nil && !log.leadsIn(term) {
			err = errDeposed
		}
		return messages, err
	}
	info, err := r.describe(ctx)
	if err == nil && info.Group.Leader != r.info.Group.Leader {
		err = errDeposed
	}
	return messages, err
}

// raftLog is a server's account of one Raft group, in its response to /raftz.
type raftLog struct {
	State   string `json:"state"`
	Term    uint64 `json:"term"`
	Last    uint64 `json:"pindex"`
	Applied uint64 `json:"applied"`
}

func (l raftLog) leadsIn(term uint64) bool { return l.State == "LEADER" && l.Term == term }

// leaderLog asks the server that was last seen to lead. It fails before 2.10.17, without a
// monitoring port, and for a stream that is not in the default account.
func (r *rotation) leaderLog(ctx context.Context) (raftLog, error) {
	const account = "$G"
	n, group := r.nodes[r.info.Group.Leader], r.info.Group.Name
	if n.Call == "" || group == "" {
		return raftLog{}, errUnmonitored
	}
	var logs map[string]map[string]raftLog
	if err := web.GetPatiently(ctx, web.Anonymous(n), "/raftz", map[string]string{"acc": account, "group": group}, &logs); err != nil {
		return raftLog{}, err
	}
	log, found := logs[account][group]
	if !found {
		return log, fmt.Errorf("%s has no Raft group %s", n.Name, group)
	}
	return log, nil
}

// awaitApplied waits until the leader has applied the log with which it was elected, because a
// leader before 2.11 answers earlier. It returns the leader's term, or 0 if that is unknown.
func (r *rotation) awaitApplied(ctx context.Context) (term uint64, err error) {
	if len(r.info.Group.Peers) == 0 {
		return 0, nil
	}
	ctx, cancel := context.WithTimeout(ctx, turnWithin/2)
	defer cancel()
	first, err := r.leaderLog(ctx)
	if err != nil {
		return 0, r.awaitStill(ctx)
	}
	for log := first; ; {
		switch {
		case !log.leadsIn(first.Term):
			return 0, errDeposed
		case log.Applied >= first.Last:
			return first.Term, nil
		case !wait.Sleep(ctx, turnPoll):
			return 0, fmt.Errorf("as the leader, it applied only %d of %d log entries", log.Applied, first.Last)
		}
		if log, err = r.leaderLog(ctx); err != nil {
			return 0, err
		}
	}
}

// awaitStill waits until the leader's stream has stopped growing.
func (r *rotation) awaitStill(ctx context.Context) error {
	for last := r.info.State.Last; wait.Sleep(ctx, appliedAfter); {
		info, err := r.describe(ctx)
		switch {
		case err != nil:
			return err
		case info.Group.Leader != r.info.Group.Leader:
			return errDeposed
		case info.State.Last == last:
			return nil
		}
		last = info.State.Last
	}
	return errors.New("its stream kept growing")
}

// contents returns the replicas that the latest leader knew.
func (r *rotation) contents() (list []systems.ReplicaContent) {
	for _, server := range r.info.servers() {
		content := systems.ReplicaContent{Node: cmp.Or(r.nodes[server].Name, server), Messages: r.read[server]}
		if r.isUnread(server) {
			content.Unread = r.whyUnread(server)
		}
		list = append(list, content)
	}
	slices.SortFunc(list, func(a, b systems.ReplicaContent) int { return cmp.Compare(a.Node, b.Node) })
	return list
}

func (r *rotation) whyUnread(server string) string {
	if err := r.failed[server]; err != nil {
		return err.Error()
	}
	for _, p := range r.info.Group.Peers {
		switch {
		case p.Name != server:
		case p.Offline:
			return "it is offline"
		case !p.Current:
			return fmt.Sprintf("its leader does not call it current (lag %d)", p.Lag)
		}
	}
	return "it did not become the leader"
}
