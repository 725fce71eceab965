package pestle

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"pestle/internal/brokerapi"
	"pestle/systems"
	"pestle/systems/internal/web"
	"pestle/systems/target"
)

var _ systems.Reconfigurable = System{}

// statusWithin is how long ChangeComplete waits for one node, which may be paused.
const statusWithin = time.Second

// RequestChange implements systems.Reconfigurable.
func (System) RequestChange(ctx context.Context, n systems.Node, c systems.Change) error {
	path, query := "/cluster/"+string(c.Kind), map[string]string{"node": strconv.Itoa(c.Node.Number)}
	switch c.Kind {
	case target.AddNode:
		query = map[string]string{"node": strconv.Itoa(c.New.Number), "address": c.New.Peer}
	case target.ReplaceNode:
		query["new"], query["address"] = strconv.Itoa(c.New.Number), c.New.Peer
	case target.UndrainNode:
		path, query["undo"] = "/cluster/drain", "true"
	case target.Finalize:
		path, query = "/cluster/upgrade", nil
	}
	err := web.Post(ctx, n, path, query)
	if brokerapi.CodeOf(err) == "NOT_FOUND" {
		return fmt.Errorf("%s has no POST %s: %w", n.Name, path, systems.ErrUnsupported)
	}
	return err
}

// shows reports whether a status shows that c is complete.
func shows(s brokerapi.ClusterStatus, c systems.Change) bool {
	member, supported := false, 0
	for _, m := range s.Members {
		member, supported = member || m.ID == uint64(c.New.Number), max(supported, m.SupportedLevel)
	}
	switch c.Kind {
	case target.AddNode:
		return member && len(s.Joining) == 0
	case target.RemoveNode:
		return slices.Contains(s.Removed, uint64(c.Node.Number))
	case target.ReplaceNode:
		return member && len(s.Joining) == 0 && slices.Contains(s.Removed, uint64(c.Node.Number))
	}
	return s.Level > 0 && s.Level >= supported
}

// ChangeComplete implements systems.Reconfigurable. A membership change is complete when
// one of the remaining nodes says so. Raising the feature level is complete when all nodes
// that respond report the new level.
func (s System) ChangeComplete(ctx context.Context, nodes []systems.Node, c systems.Change) bool {
	if c.Kind == target.DrainNode || c.Kind == target.UndrainNode {
		return true
	}
	complete := false
	for _, n := range nodes {
		var status brokerapi.ClusterStatus
		asking, cancel := context.WithTimeout(ctx, statusWithin)
		err := web.Get(asking, n, "/cluster", nil, &status)
		cancel()
		switch {
		case err != nil || n == c.Node:
		case shows(status, c):
			complete = true
		case c.Kind == target.Finalize:
			return false
		}
	}
	if complete {
		s.resized.record(c)
	}
	return complete
}

// resized records the completed membership changes, so that the current size of a majority
// can be computed.
type resized struct {
	mu      sync.Mutex
	changes []systems.Change
}

func (r *resized) record(c systems.Change) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !slices.Contains(r.changes, c) {
		r.changes = append(r.changes, c)
	}
}

// size returns the current number of voters, given the number with which the cluster
// started.
func (r *resized) size(initial int) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, c := range r.changes {
		switch c.Kind {
		case target.AddNode:
			initial++
		case target.RemoveNode:
			initial--
		}
	}
	return initial
}
