package client

import (
	"cmp"
	"fmt"

	"pestle/broker/internal/guard"
	"pestle/broker/internal/proposal"
	"pestle/broker/internal/storage"
	"pestle/broker/state"
	"pestle/broker/step"
)

// Limits on the messages that one backup request copies, so that it does not block the
// event loop for long. A single message may be larger.
const (
	maxCopyMessages = 2048
	maxCopyBytes    = 256 << 10
)

// codeBehind means that the node cannot serve a backup request yet.
const codeBehind = "NOT_READY"

// backupRequest handles one of the requests that together take a backup.
func (c *admin) backupRequest(now step.Time, r *step.Request, fx *step.Effects) {
	group := r.Range.Group
	switch {
	case !c.Recovered:
		c.early = append(c.early, r)
	case c.Quarantine != "":
		fx.Reply(r.ID, step.CodeQuarantined, "this node is quarantined, so its data may be outdated; back up another node")
	case c.Meta.Groups == 0 || group >= uint32(len(c.consensus.Replicas)):
		fx.Reply(r.ID, codeBehind, "this node has not joined its cluster yet")
	case r.Kind == step.ReqBarrier:
		c.ops.startWithProposal(now, &operation{kind: opManage, http: true, request: r.ID}, barrier(group), fx)
	case r.Kind == step.ReqCheckpoint:
		x := c.checkpoint(now, group)
		if group == 0 {
			c.endWatches(func(w *backupMoves) bool { return w.backup == r.Backup })
		} else if r.Backup != 0 {
			c.watchMoves(r.Backup, group, x.Ranges)
		}
		fx.Add(step.Effect{Kind: step.FxReply, Request: r.ID, Reply: &step.Reply{Checkpoint: x}})
	default:
		f := &storage.Fetch{
			Group: group, Partition: r.Range.Partition, From: r.Range.From, UpTo: r.Range.UpTo,
			Most: cmp.Or(c.Config.Thresholds.MaxCopyMessages, maxCopyMessages), Bytes: uint64(cmp.Or(c.Config.Thresholds.MaxCopyBytes, maxCopyBytes)),
			MostGuard: guard.MaxCopyMessages, BytesGuard: guard.MaxCopyBytes,
		}
		f.Done = func(fx *step.Effects) {
			fx.Add(step.Effect{Kind: step.FxReply, Request: r.ID, Reply: c.copied(f, r)})
		}
		c.writer.Fetch(f, fx)
	}
}

// barrier returns a no-op proposal. Once it is applied, this node has everything that was
// committed before it. It has no effect because no topic has an empty name and no partition
// has the ID 0. It is valid at every feature level, and is accepted even on a full disk.
func barrier(group uint32) proposal.Proposal {
	if group == 0 {
		return proposal.Proposal{Kind: state.KindChannelLeave, Payload: state.ChannelLeave{}.Encode(), Essential: true, Repeatable: true}
	}
	return proposal.Proposal{Group: group, Kind: state.KindControl, Payload: state.Control{Verb: state.ControlResume}.Encode(), Essential: true, Repeatable: true}
}

// checkpoint returns the current state of a group.
func (c *admin) checkpoint(now step.Time, group uint32) *step.Checkpoint {
	if group == 0 {
		return &step.Checkpoint{State: c.Meta.Checkpoint(), Wall: now.Wall, Groups: c.Meta.Groups, Node: c.Config.Node, Backup: c.Token()}
	}
	g := c.Group(group)
	x := &step.Checkpoint{State: g.Checkpoint(), Wall: now.Wall, LogTime: max(g.LogTime, c.consensus.Replica(group).Clock.At(now))}
	for _, p := range g.Partitions {
		if from := p.NextNeeded(0); from < p.Next {
			x.Ranges = append(x.Ranges, step.Range{Group: group, Partition: p.ID, From: from, UpTo: p.Next})
		}
	}
	return x
}

// copied returns the response to a ReqCopy whose reads have completed. It fails rather than
// leave out a message that a channel still needs.
func (c *admin) copied(f *storage.Fetch, r *step.Request) *step.Reply {
	lossy, moves := r.Lossy, c.movesFor(r)
	if moves == nil && r.Backup != 0 {
		return &step.Reply{Code: step.CodeMovesMissed, Text: "the backup was idle for too long, or the node has restarted; try again"}
	}
	if moves != nil && moves.broken != "" {
		return &step.Reply{Code: step.CodeMovesMissed, Text: moves.broken}
	}
	p := c.Group(f.Group).Partition(f.Partition)
	if p == nil { // the topic was deleted
		return &step.Reply{Copies: &step.Copies{UpTo: state.MaxOffset}}
	}
	items, size, next := f.Items[:0], 0, f.From
	for _, x := range f.Items {
		if x.Content == nil && lossy && p.Needs(x.Offset) {
			x.Content = make([]byte, x.Size)
		}
		if x.Content == nil {
			continue
		}
		if next < x.Offset && p.NextNeeded(next) < x.Offset {
			break
		}
		items, size, next = append(items, x), size+len(x.Content)+state.CopyOverhead, x.Offset+1
	}
	items, upTo := moves.merge(f.Partition, items, f.From, p.NextNeeded(next))
	switch {
	case upTo > f.From:
		encoded := state.AppendCopies(make([]byte, 0, size+state.CopyOverhead), f.Partition, items)
		return &step.Reply{Copies: &step.Copies{Encoded: encoded, Count: len(items), UpTo: upTo}}
	case !c.consensus.Replica(f.Group).IsWhole():
		return &step.Reply{Code: codeBehind, Text: "this node is still catching up with its cluster"}
	}
	advice := "back up another node, and replace this one"
	if lossy {
		advice = "its index is unreadable too: back up another node, or stop the broker and run pestle broker salvage"
	} else if !c.peers.Exist() {
		advice = "to back up all other messages, use --allow-unreadable"
	}
	return &step.Reply{Code: step.CodeUnreadable, Text: fmt.Sprintf("node %d cannot read the message at offset %d of topic %s from its disk; %s", c.Config.Node, f.From, p.Topic, advice)}
}
