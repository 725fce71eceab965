package nats

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"pestle/systems"
	"pestle/systems/target"
)

var _ systems.Reconfigurable = System{}

const (
	// replacePause is the pause between two attempts or polls of Replace.
	replacePause = 250 * time.Millisecond

	// announceTime is how long a new server gets to announce its storage. Until then the
	// metadata leader lists the server, but places no replica on it.
	announceTime = 3 * time.Second
)

// hasJoined reports whether a new server is a member of the cluster and can take replicas.
func (s System) hasJoined(ctx context.Context, n systems.Node) bool {
	about, err := getVarz(ctx, n)
	if err != nil || about.Now.Sub(about.Start).Abs() < announceTime {
		return false
	}
	own := s.status(ctx, []systems.Node{n})
	return len(own) == 1 && own[0].Meta.Leader != ""
}

// RequestChange implements systems.Reconfigurable. A new server joins by itself when it
// starts. When a server is removed, the cluster builds its replicas anew on other servers.
func (s System) RequestChange(ctx context.Context, n systems.Node, c systems.Change) error {
	switch c.Kind {
	case target.AddNode:
		return nil
	case target.RemoveNode, target.ReplaceNode:
		if c.Kind == target.ReplaceNode && !s.hasJoined(ctx, c.New) {
			return fmt.Errorf("%s has not joined the cluster yet", c.New.Name)
		}
		if err := s.evacuate(ctx, n, c.Node); err != nil {
			return err
		}
		return s.removeServer(ctx, n, c.Node)
	}
	return fmt.Errorf("%w: NATS has no operation %s", systems.ErrUnsupported, c.Kind)
}

// evacuate moves the streams away of which a server has the only replica, because removing
// the server would lose them. It returns an error until none is left.
func (s System) evacuate(ctx context.Context, n, leaving systems.Node) error {
	cluster := s.status(ctx, []systems.Node{leaving})
	if len(cluster) == 0 {
		return fmt.Errorf("%s does not say which streams it has", leaving.Name)
	}
	var moving error
	for _, stream := range cluster[0].streams() {
		if stream.Config.Replicas == 1 {
			moving = cmp.Or(s.move(ctx, n, stream, leaving), fmt.Errorf("stream %s is still moving away from %s", stream.Name, leaving.Name))
		}
	}
	return moving
}

func (s System) removeServer(ctx context.Context, n, leaving systems.Node) error {
	if err := s.callAsSystem(ctx, n, "SERVER.REMOVE", map[string]string{"peer": leaving.Name}); !hasCode(err, notClusterPeer) {
		return err
	}
	return nil
}

// ChangeComplete implements systems.Reconfigurable. The metadata leader must list a new
// server and not a removed one, and every stream must have replaced its replica on the
// removed server if some member has room for it.
func (s System) ChangeComplete(ctx context.Context, nodes []systems.Node, c systems.Change) bool {
	nodes = slices.DeleteFunc(slices.Clone(nodes), func(n systems.Node) bool { return n.Name == c.Node.Name })
	cluster := s.status(ctx, nodes)
	meta, led := cluster.meta()
	switch {
	case !led, c.New.Name != "" && !meta.has(c.New.Name):
		return false
	case c.Kind == target.AddNode:
		return s.hasJoined(ctx, c.New)
	case meta.has(c.Node.Name):
		return false
	}
	members := slices.DeleteFunc(nodes, func(n systems.Node) bool { return !meta.has(n.Name) })
	before := s.status(ctx, members)
	now := s.status(ctx, members)
	seen := map[string]bool{}
	for _, server := range cluster {
		for _, replica := range server.streams() {
			if seen[replica.Name] {
				continue
			}
			seen[replica.Name] = true
			if stream, _ := cluster.stream(replica.Name); stream.Group.has(c.Node.Name) || now.unsettled(before, replica.Name, len(members)) != "" {
				return false
			}
		}
	}
	return true
}

// Replace implements systems.System. It removes the lost server once the spare one has
// joined, so that the spare one gets its replicas.
func (s System) Replace(ctx context.Context, others []systems.Node, old, spare systems.Node) error {
	change := systems.Change{Kind: target.ReplaceNode, Node: old, New: spare}
	for turn := 0; ctx.Err() == nil; turn++ {
		meta, led := s.status(ctx, others).meta()
		switch {
		case !led || !meta.has(spare.Name) || !s.hasJoined(ctx, spare):
		case meta.has(old.Name):
			_ = s.removeServer(ctx, others[turn%len(others)], old) // the next poll shows whether it worked
		case s.ChangeComplete(ctx, others, change):
			return nil
		}
		select {
		case <-time.After(replacePause):
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}
