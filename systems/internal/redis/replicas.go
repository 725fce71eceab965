package redis

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"pestle/internal/wait"
	"pestle/systems"
	"pestle/systems/internal/stored"
)

// This file reads the stream on each server. Replicas answer XRANGE.

var _ systems.ReplicaReader = System{}

const (
	// syncWithin is how long the servers may take to agree on a primary, and again to catch up with it.
	syncWithin = 20 * time.Second
	syncPoll   = 100 * time.Millisecond
)

// replicationPoint is how far a server has come in a primary's history.
type replicationPoint struct {
	id     string
	offset int64
}

func pointOf(role map[string]string) replicationPoint {
	offset, _ := strconv.ParseInt(role["master_repl_offset"], 10, 64) // a server without one has nothing
	return replicationPoint{role["master_replid"], offset}
}

// ReadReplicas implements systems.ReplicaReader.
func (s System) ReadReplicas(ctx context.Context, members []systems.Node, topic string, _ []string) ([]systems.ReplicaContent, error) {
	var end replicationPoint
	err := keepTrying(ctx, func() (err error) {
		end, err = s.primaryPoint(ctx, members, topic)
		return err
	})
	if err != nil {
		return nil, err
	}
	list := make([]systems.ReplicaContent, len(members))
	var all sync.WaitGroup
	for i, n := range members {
		all.Go(func() {
			list[i].Node = n.Name
			err := keepTrying(ctx, func() (err error) {
				list[i].Messages, err = readServer(ctx, n, topic, end)
				return err
			})
			if err != nil {
				list[i].Unread = err.Error()
			}
		})
	}
	all.Wait()
	return list, nil
}

// keepTrying repeats try until it succeeds or syncWithin has passed, and returns its last error.
func keepTrying(ctx context.Context, try func() error) error {
	for deadline := time.Now().Add(syncWithin); ; {
		err := try()
		if err == nil || time.Now().After(deadline) || !wait.Sleep(ctx, syncPoll) {
			return err
		}
	}
}

var errNoPrimary = errors.New("expected exactly one primary among the Redis servers, but found none or several")

// primaryOf returns the only server that is a primary and has the stream.
func (s System) primaryOf(ctx context.Context, nodes []systems.Node, topic string) (systems.Node, error) {
	leader := s.Survey(ctx, nodes, topic).Leader
	i := slices.IndexFunc(nodes, func(n systems.Node) bool { return n.Name == leader })
	if i < 0 {
		return systems.Node{}, errNoPrimary
	}
	return nodes[i], nil
}

func (s System) primaryPoint(ctx context.Context, members []systems.Node, topic string) (point replicationPoint, err error) {
	n, err := s.primaryOf(ctx, members, topic)
	if err != nil {
		return point, err
	}
	err = withConn(ctx, n, func(c *conn) error {
		role, err := roleOf(ctx, c)
		point = pointOf(role)
		return err
	})
	return point, err
}

// readServer returns a server's entries. It fails unless the server has reached a point both before
// and after the read, because a full resynchronisation empties a replica.
func readServer(ctx context.Context, n systems.Node, topic string, end replicationPoint) (messages []systems.StoredMessage, err error) {
	err = withConn(ctx, n, func(c *conn) error {
		if err := checkReached(ctx, c, end); err != nil {
			return err
		}
		err := readEntries(ctx, c, topic, func(e entry) { messages = append(messages, stored.Message(topic, bodyOf(e), e.ID)) })
		if err != nil {
			return err
		}
		return checkReached(ctx, c, end)
	})
	if err != nil {
		return nil, err
	}
	return messages, nil
}

func checkReached(ctx context.Context, c *conn, end replicationPoint) error {
	role, err := roleOf(ctx, c)
	switch point := pointOf(role); {
	case err != nil:
		return err
	case role["role"] != primary && role["master_link_status"] != "up":
		return errors.New("its link to the primary is down")
	case point.id != end.id:
		return errors.New("it follows the history of another primary")
	case point.offset < end.offset:
		return fmt.Errorf("it is at replication offset %d, and the primary at %d", point.offset, end.offset)
	}
	return nil
}

// readEntries passes each entry of a stream to the callback, in order.
func readEntries(ctx context.Context, c *conn, topic string, each func(entry)) error {
	for from := "-"; ; {
		entries, err := entriesOf(c.do(ctx, "XRANGE", topic, from, "+", "COUNT", 1000))
		if err != nil || len(entries) == 0 {
			return err
		}
		for _, e := range entries {
			each(e)
			from = "(" + e.ID
		}
	}
}
