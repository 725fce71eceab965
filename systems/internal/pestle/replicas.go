package pestle

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"pestle/internal/brokerapi"
	"pestle/internal/wait"
	"pestle/systems"
	"pestle/systems/internal/stored"
	"pestle/systems/internal/web"
)

// This file lists the unfinished messages on each node. A node answers /channel/peek and /log from
// its own journal.

var _ systems.ReplicaReader = System{}

const (
	// applyWithin is how long a node may take to apply what the cluster has committed.
	applyWithin = 20 * time.Second
	applyPoll   = 100 * time.Millisecond

	peekPage, logPage = 1000, 64 // the most messages that one request may ask for
)

// ReadReplicas implements systems.ReplicaReader. Without channels, it lists the topic's log.
func (System) ReadReplicas(ctx context.Context, members []systems.Node, topic string, channels []string) ([]systems.ReplicaContent, error) {
	committed, err := commitIndexes(ctx, members)
	if err != nil {
		return nil, err
	}
	if len(channels) == 0 {
		channels = []string{""}
	}
	list := make([]systems.ReplicaContent, len(channels)*len(members))
	var all sync.WaitGroup
	for i, n := range members {
		all.Go(func() {
			behind := awaitWhole(ctx, members, n, committed)
			for j, channel := range channels {
				content, err := &list[j*len(members)+i], behind
				content.Node, content.Channel = n.Name, channel
				if err == nil {
					content.Messages, err = listUnfinished(ctx, n, topic, channel)
				}
				if err != nil {
					content.Messages, content.Unread = nil, err.Error()
				}
			}
		})
	}
	all.Wait()
	return list, nil
}

// commitIndexes returns the highest commit index of each Raft group. It needs an answer from each
// group's leader, because a follower may not know the latest commits.
func commitIndexes(ctx context.Context, members []systems.Node) (map[uint32]uint64, error) {
	for deadline := time.Now().Add(applyWithin); ; {
		committed, led := map[uint32]uint64{}, map[uint32]bool{}
		for _, status := range pollMembership(ctx, members) {
			for _, g := range status.Groups {
				committed[g.Group] = max(committed[g.Group], g.Commit)
				led[g.Group] = led[g.Group] || g.Role == brokerapi.RoleLeader
			}
		}
		if len(led) > 0 && !slices.Contains(slices.Collect(maps.Values(led)), false) {
			return committed, nil
		}
		if time.Now().After(deadline) || !wait.Sleep(ctx, applyPoll) {
			return nil, errors.New("not every Raft group has a leader that answers GET /cluster")
		}
	}
}

// awaitWhole waits until a node stores all messages of the committed entries. A node that has reached
// them through a snapshot may lack some, until it has applied what was committed by the snapshot's end.
func awaitWhole(ctx context.Context, members []systems.Node, n systems.Node, committed map[uint32]uint64) error {
	if err := awaitApplied(ctx, n, committed); err != nil {
		return err
	}
	later, err := commitIndexes(ctx, members)
	if err != nil {
		return err
	}
	return awaitApplied(ctx, n, later)
}

var errQuarantined = errors.New("it is quarantined")

// awaitApplied waits until a node has applied the committed entries, and returns why it has not.
func awaitApplied(ctx context.Context, n systems.Node, committed map[uint32]uint64) error {
	for deadline := time.Now().Add(applyWithin); ; {
		err := checkApplied(ctx, n, committed)
		if err == nil || errors.Is(err, errQuarantined) || time.Now().After(deadline) || !wait.Sleep(ctx, applyPoll) {
			return err
		}
	}
}

func checkApplied(ctx context.Context, n systems.Node, committed map[uint32]uint64) error {
	stats, err := web.Client(n).Stats(ctx, brokerapi.StatsQuery{})
	if err != nil {
		return err
	}
	if stats.Quarantine != "" {
		return errQuarantined
	}
	applied := map[uint32]uint64{}
	for _, g := range stats.Groups {
		applied[g.Group] = g.Applied
	}
	for _, group := range slices.Sorted(maps.Keys(committed)) {
		if applied[group] < committed[group] {
			return fmt.Errorf("it has applied %d of %d entries of group %d", applied[group], committed[group], group)
		}
	}
	return nil
}

// listUnfinished returns the messages of a channel, or of the topic's log, whose bodies a node can read.
func listUnfinished(ctx context.Context, n systems.Node, topic, channel string) (messages []systems.StoredMessage, err error) {
	if channel == "" {
		return listLog(ctx, n, topic)
	}
	query := map[string]string{"topic": topic, "channel": channel, "limit": strconv.Itoa(peekPage)}
	for {
		var page brokerapi.Peek
		if err := web.GetPatiently(ctx, n, "/channel/peek", query, &page); err != nil {
			return nil, err
		}
		for _, m := range page.Messages {
			if !m.Unreadable {
				messages = append(messages, stored.Message(topic, m.Body, m.ID))
			}
		}
		if page.Next == "" {
			return messages, nil
		}
		query["from"] = page.Next
	}
}

func listLog(ctx context.Context, n systems.Node, topic string) (messages []systems.StoredMessage, err error) {
	stats, err := web.Client(n).Stats(ctx, brokerapi.StatsQuery{Topic: topic})
	if err != nil {
		return nil, err
	}
	t, _ := stats.Topic(topic) // the request for the log reports a missing topic
	for partition := range max(1, t.PartitionCount) {
		more, err := listPartition(ctx, n, topic, partition)
		if err != nil {
			return nil, err
		}
		messages = append(messages, more...)
	}
	return messages, nil
}

func listPartition(ctx context.Context, n systems.Node, topic string, partition int) (messages []systems.StoredMessage, err error) {
	query := map[string]string{"topic": topic, "partition": strconv.Itoa(partition), "count": strconv.Itoa(logPage)}
	for {
		var page brokerapi.Log
		if err := web.GetPatiently(ctx, n, "/log", query, &page); err != nil || len(page.Messages) == 0 {
			return messages, err
		}
		for _, m := range page.Messages {
			messages = append(messages, stored.Message(topic, m.Body, m.ID))
			query["offset"] = strconv.FormatUint(m.Offset+1, 10)
		}
	}
}
