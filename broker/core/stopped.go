package core

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"pestle/broker/index"
	"pestle/broker/journal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// StoppedNode is the state in the journal of a node that does not run. It never writes.
//
//	r := core.NewStoppedRecovery()
//	err := r.Load(files, read)
//	node, err := r.Stopped(wallTime, reader)
//	cluster, err := core.NewStoppedCluster(node)
//	err = backup.Take(cluster.Ask, origin, out)
type StoppedNode struct {
	Node       uint64
	LastWrite  int64  // Wall time of the journal's last write, in ns since the Unix epoch.
	Quarantine string // Why the node had stopped taking part in its cluster; empty if it had not.

	c    *Core
	read index.Reader
}

// NewStoppedRecovery returns a Recovery that reads the journal of any node, for Recovery.Stopped.
func NewStoppedRecovery() *Recovery {
	r := NewRecovery(step.Config{})
	r.anyNode = true
	return r
}

// Stopped is like Finish for a node that will not start. It applies the whole log: the last entries
// may have been acknowledged, although this node never learned that they were committed.
func (r *Recovery) Stopped(wall int64, read index.Reader) (*StoppedNode, error) {
	c := r.c
	if r.failed != nil {
		return nil, r.failed
	}
	if r.files == 0 {
		return nil, errors.New("the journal is empty")
	}
	for _, s := range c.consensus.Replicas {
		if err := c.consensus.ApplyUpTo(s, s.Log.Last()); err != nil {
			return nil, fmt.Errorf("apply the end of the log of group %d: %w", s.ID, err)
		}
	}
	tail := r.tail
	tail.RewriteAt, tail.Rewrite = tail.End, nil // Everything that was read counts as durable.
	c.Now, c.Config.Node, c.Recovered = step.Time{Wall: wall}, c.peers.Identity.Node, true
	c.writer.Resume(c.Now, tail, &step.Effects{}) // Its writes are not performed.
	c.consensus.SetClocks()
	return &StoppedNode{Node: c.Config.Node, LastWrite: tail.WallTime, Quarantine: c.peers.Identity.Quarantine, c: c, read: read}, nil
}

// logEnd returns the term and the index of the node's last entry in a group, or zeros.
func (n *StoppedNode) logEnd(group uint32) []uint64 {
	if int(group) >= n.c.GroupCount() {
		return []uint64{0, 0}
	}
	v := n.c.View(group)
	return []uint64{v.LastTerm, v.Last}
}

// StoppedCluster answers the requests of a backup from the journals of one or more nodes.
type StoppedCluster struct {
	sources []*StoppedNode // Indexed by group ID.
}

// NewStoppedCluster takes each group from the node that has its most recent log, by the rule of an
// election. It needs at least one node.
func NewStoppedCluster(nodes ...*StoppedNode) (*StoppedCluster, error) {
	for _, n := range nodes {
		if n.c.peers.Identity.Cluster != nodes[0].c.peers.Identity.Cluster {
			return nil, fmt.Errorf("the directories of node %d and node %d belong to different clusters", nodes[0].Node, n.Node)
		}
	}
	s, shared := &StoppedCluster{}, state.Shared{}
	for group := uint32(0); group == 0 || group <= shared.Meta.Groups; group++ {
		n := slices.MaxFunc(nodes, func(a, b *StoppedNode) int { return slices.Compare(a.logEnd(group), b.logEnd(group)) })
		if n.logEnd(group)[1] == 0 || n.c.Meta.Groups == 0 {
			return nil, fmt.Errorf("node %d was still joining its cluster, and has no copy of group %d", n.Node, group)
		}
		if s.sources = append(s.sources, n); group == 0 {
			shared.Meta = n.c.Meta
		} else {
			shared.Groups = append(shared.Groups, n.c.Group(group))
		}
	}
	shared.AdoptFromGroups()
	return s, nil
}

// Ask answers one of the requests that together take a backup, as a running node would.
func (s *StoppedCluster) Ask(q step.Request) (step.Reply, error) {
	n := s.sources[q.Range.Group]
	switch q.Kind {
	case step.ReqBarrier:
		return step.Reply{}, nil
	case step.ReqStartBackup: // Nothing changes during this backup, so it needs no ID.
		return step.Reply{Checkpoint: &step.Checkpoint{Wall: n.c.Now.Wall, Groups: n.c.Meta.Groups, Node: n.Node}}, nil
	}
	reply := n.answer(q)
	switch {
	case reply.Code == "":
		return reply, nil
	case q.Kind == step.ReqCopy && !n.c.View(q.Range.Group).Whole:
		if next := n.nextStored(q.Range); next > q.Range.From { // A snapshot left these messages out, because they were finished.
			return step.Reply{Copies: &step.Copies{SkipTo: next}}, nil
		}
		fallthrough
	case reply.Code == step.CodeUnreadable:
		advice := "to back up all other messages, use --allow-unreadable"
		if q.Lossy {
			advice = "its index is unreadable too, so run pestle broker salvage"
		}
		return reply, fmt.Errorf("%s: the message at offset %d of topic %s cannot be read from the journal of node %d; %s", step.CodeUnreadable, q.Range.From, q.Topic, n.Node, advice)
	}
	return reply, errors.New(cmp.Or(reply.Text, reply.Code))
}

// answer passes a request to the node's clients layer, and performs the reads that it needs.
func (n *StoppedNode) answer(q step.Request) step.Reply {
	defer n.c.writer.Cache.Trim()
	var fx step.Effects
	n.c.clients.Requested(n.c.Now, &q, &fx)
	for i := 0; i < len(fx.List); i++ {
		switch e := fx.List[i]; e.Kind {
		case step.FxRead:
			data := n.read(journal.Position{File: e.File, Offset: e.Offset}, e.N)
			n.c.writer.Read(step.Event{Kind: step.EvRead, Token: e.Token, Data: data, Failed: data == nil}, &fx)
		case step.FxReply:
			return *e.Reply
		}
	}
	panic("core: a backup request needs more than reads")
}

// nextStored returns the offset of the first stored message in a range, or the end of the range.
func (n *StoppedNode) nextStored(r step.Range) uint64 {
	next := r.UpTo
	n.c.Group(r.Group).Partition(r.Partition).Messages.From(r.From, func(m index.Message) bool {
		next = min(next, m.Offset)
		return false
	})
	return next
}
