package client

import (
	"cmp"
	"fmt"
	"slices"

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

// backupIdle is the time without a request after which a backup counts as abandoned.
const backupIdle = 360_000 * step.Millisecond

// runningBackup is what the node keeps for one backup; package backup says why. A node
// that does not run needs none, and gets requests without a backup's ID.
type runningBackup struct {
	admin    *admin
	id       uint64
	hold     *storage.Hold
	finishes []*state.Finishes // for each data group
	ranges   []step.Range      // the offsets that the checkpoints need
	copying  uint32            // the partition that the backup asked for last
	timer    step.Deadline
}

// backupRequest handles one of the requests that together take a backup.
func (c *admin) backupRequest(now step.Time, r *step.Request, fx *step.Effects) {
	group, b := r.Range.Group, c.findBackup(r.Backup)
	switch {
	case !c.Recovered:
		c.early = append(c.early, r)
	case r.Kind == step.ReqEndBackup:
		if b != nil {
			b.end()
		}
		fx.Reply(r.ID, "", "")
	case c.Quarantine != "":
		fx.Reply(r.ID, step.CodeQuarantined, "this node is quarantined, so its data may be outdated; back up another node")
	case c.Meta.Groups == 0 || group >= uint32(len(c.consensus.Replicas)):
		fx.Reply(r.ID, codeBehind, "this node has not joined its cluster yet")
	case r.Kind == step.ReqBarrier:
		c.ops.startWithProposal(now, &operation{kind: opManage, http: true, request: r.ID}, barrier(group), fx)
	case r.Kind == step.ReqStartBackup:
		fx.Add(step.Effect{Kind: step.FxReply, Request: r.ID, Reply: c.startBackup(now)})
	case b == nil && r.Backup != 0:
		fx.Reply(r.ID, step.CodeInterrupted, "the backup was idle for too long, or the node has restarted; try again")
	case r.Kind == step.ReqCheckpoint:
		fx.Add(step.Effect{Kind: step.FxReply, Request: r.ID, Reply: c.checkpoint(now, b, group)})
	default:
		c.copyMessages(b, r, fx)
	}
}

// findBackup returns the backup with an ID, which is then no longer idle, or nil.
func (c *admin) findBackup(id uint64) *runningBackup {
	for _, b := range c.backups {
		if b.id == id {
			c.Deadlines.Set(&b.timer, c.Now.Mono+backupIdle, b)
			return b
		}
	}
	return nil
}

func (c *admin) startBackup(now step.Time) *step.Reply {
	for _, s := range c.consensus.Replicas {
		if !s.IsWhole() { // it lacks messages whose finishes it has yet to apply
			return catchingUp()
		}
	}
	b := &runningBackup{admin: c, id: c.Token(), hold: c.writer.NewHold()}
	for i := range c.Meta.Groups {
		b.finishes = append(b.finishes, c.Group(i+1).RecordFinishes())
	}
	c.backups = append(c.backups, b)
	c.Deadlines.Set(&b.timer, now.Mono+backupIdle, b)
	return &step.Reply{Checkpoint: &step.Checkpoint{Wall: now.Wall, Groups: c.Meta.Groups, Node: c.Config.Node, Backup: b.id}}
}

func catchingUp() *step.Reply {
	return &step.Reply{Code: codeBehind, Text: "this node is still catching up with its cluster"}
}

// Expire ends an abandoned backup.
func (b *runningBackup) Expire(step.Time, *step.Effects) { b.end() }

func (b *runningBackup) end() {
	c := b.admin
	b.stopRecording()
	c.writer.EndHold(b.hold)
	c.Deadlines.Cancel(&b.timer)
	c.backups = slices.DeleteFunc(c.backups, func(other *runningBackup) bool { return other == b })
}

func (b *runningBackup) stopRecording() {
	for _, f := range b.finishes {
		f.Stop()
	}
	b.finishes = nil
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

// checkpoint answers a ReqCheckpoint. The backup may be nil.
func (c *admin) checkpoint(now step.Time, b *runningBackup, group uint32) *step.Reply {
	if group == 0 {
		if b != nil {
			b.stopRecording()
			b.hold.Limit(b.ranges)
		}
		return &step.Reply{Checkpoint: &step.Checkpoint{State: c.Meta.Checkpoint(), Wall: now.Wall}}
	}
	g := c.Group(group)
	if b != nil {
		if int(group) > len(b.finishes) || !b.finishes[group-1].Covers(g) {
			return &step.Reply{Code: step.CodeInterrupted, Text: "this node fell behind its cluster at the start of the backup; try again"}
		}
		g = b.finishes[group-1].Undone()
		for _, p := range g.Partitions {
			b.ranges = append(b.ranges, step.Range{Partition: p.ID, From: p.NextNeeded(0), UpTo: p.Next})
		}
	}
	logTime := max(g.LogTime, c.consensus.Replica(group).Clock.At(now))
	return &step.Reply{Checkpoint: &step.Checkpoint{State: g.Checkpoint(), Wall: now.Wall, LogTime: logTime}}
}

// copyMessages answers a ReqCopy. The backup may be nil.
func (c *admin) copyMessages(b *runningBackup, r *step.Request, fx *step.Effects) {
	f := &storage.Fetch{
		Group: r.Range.Group, Partition: r.Range.Partition, From: r.Range.From, UpTo: r.Range.UpTo,
		Most: cmp.Or(c.Config.Thresholds.MaxCopyMessages, maxCopyMessages), Bytes: uint64(cmp.Or(c.Config.Thresholds.MaxCopyBytes, maxCopyBytes)),
		MostGuard: guard.MaxCopyMessages, BytesGuard: guard.MaxCopyBytes,
	}
	f.Done = func(fx *step.Effects) {
		fx.Add(step.Effect{Kind: step.FxReply, Request: r.ID, Reply: c.copied(b, f, r)})
	}
	if b == nil {
		c.writer.Fetch(f, fx)
		return
	}
	if b.copying != f.Partition {
		b.hold.Narrow(b.copying, state.Span{})
		b.copying = f.Partition
	}
	b.hold.Narrow(f.Partition, state.Span{Lo: f.From, Hi: f.UpTo})
	c.writer.FetchHeld(b.hold, f, fx)
}

// copied returns the response to a ReqCopy whose reads have completed.
func (c *admin) copied(b *runningBackup, f *storage.Fetch, r *step.Request) *step.Reply {
	if b != nil && b.hold.Broken {
		return &step.Reply{Code: step.CodeInterrupted, Text: fmt.Sprintf(
			"the disk of node %d is full, and it has freed finished messages that the backup had yet to copy; back up another node, or try again with more free space or a faster reader", c.Config.Node)}
	}
	items, size, isUnwritten := f.Items[:0], 0, false
	for _, x := range f.Items {
		if f.WasUnwritten(&x) {
			isUnwritten = true
			break
		}
		if x.Content == nil && r.Lossy {
			x.Content = make([]byte, x.Size)
		}
		if x.Content != nil {
			items = append(items, x)
			size += len(x.Content) + state.CopyOverhead
		}
	}
	switch {
	case len(items) > 0 && items[0].Offset == f.From:
		encoded := state.AppendCopies(make([]byte, 0, size+state.CopyOverhead), f.Partition, items)
		return &step.Reply{Copies: &step.Copies{Encoded: encoded}}
	case isUnwritten:
		c.writer.WriteSoon()
		return &step.Reply{Code: codeBehind, Text: "this node's disk has yet to store the next messages"}
	case b == nil && !c.consensus.Replica(f.Group).IsWhole():
		return catchingUp()
	}
	advice := "back up another node, and replace this one"
	if r.Lossy {
		advice = "its index is unreadable too: back up another node, or stop the broker and run pestle broker salvage"
	} else if !c.peers.Exist() {
		advice = "to back up all other messages, use --allow-unreadable"
	}
	return &step.Reply{Code: step.CodeUnreadable, Text: fmt.Sprintf("node %d cannot read the message at offset %d of topic %s from its disk; %s", c.Config.Node, f.From, r.Topic, advice)}
}
