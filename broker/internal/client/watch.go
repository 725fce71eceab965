package client

import (
	"encoding/binary"
	"slices"

	"pestle/broker/internal/consensus"
	"pestle/broker/internal/storage"
	"pestle/broker/journal"
	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
)

// A watching connection gets copies of a topic's messages from this node's replica. It has no
// channel and proposes nothing, so it cannot take, keep or hold up a message. In return, it misses
// the messages that leave the topic while it is behind.

const (
	// watchBuffer is the number of unsent bytes that the watches of a node share for new messages,
	// which consumers may finish before a watch has room for them.
	watchBuffer = 16 << 20
	// watchBatch is the number of messages in one read of a watch.
	watchBatch = 256
)

// watch is the state of a watching connection.
type watch struct {
	cn      *Conn
	topic   string
	cursors []cursor // by the number of the partition
	first   int      // the partition that is served first, which changes so that none starves
	reading bool     // a read from the disk is in progress
}

// cursor is the position of a watch in one partition.
type cursor struct {
	partition uint32
	next      uint64
	caughtUp  bool // it has reached the partition's end at least once
}

// clusterTag returns the value of nsq.Negotiated.ClusterTag. Clusters that were started with the same
// --cluster list have one ID, so the tag also covers a member's random instance number.
func (c *connections) clusterTag() uint32 {
	name := binary.LittleEndian.AppendUint64(nil, c.peers.Identity.Cluster)
	name = binary.LittleEndian.AppendUint64(name, c.peers.FirstInstance())
	return max(2, journal.Sum(name)&^1)
}

// startWatch handles the SUB of a client that has asked to watch. The watch begins where a new
// channel would.
func (c *connections) startWatch(cn *Conn, command nsq.Command) {
	if why := c.relay.Refusal(); why != "" {
		cn.session.Fail(command.Slot, nsq.CodeSubFailed, consensus.CodeReadOnly+" "+why)
		return
	}
	w := &watch{cn: cn, topic: command.Topic}
	if t := c.Meta.ByName[w.topic]; t != nil {
		for number, x := range t.Placements {
			if p := c.PartitionAt(x); p != nil {
				w.cursorOf(number, p).next = p.NewChannelStart()
			}
		}
	}
	c.watches = append(c.watches, w)
	cn.session.Subscribed(command.Slot)
	c.Progressed()
}

// cursorOf returns the cursor in a partition. One that is newer than the watch is read from its start.
func (w *watch) cursorOf(number int, p *state.Partition) *cursor {
	for len(w.cursors) <= number {
		w.cursors = append(w.cursors, cursor{})
	}
	at := &w.cursors[number]
	if at.partition != p.ID {
		*at = cursor{partition: p.ID}
	}
	return at
}

// ServeWatches sends the watching connections what they have room for, and forgets the closed ones.
func (c *connections) ServeWatches(fx *step.Effects) {
	c.watches = slices.DeleteFunc(c.watches, func(w *watch) bool { return w.cn.dead })
	for _, w := range c.watches {
		c.serveWatch(w, fx)
	}
}

// ShowPublished sends a partition's new messages to its watches. A follower may apply their finishes
// in the same step, so this cannot wait for ServeWatches. The partition may be nil.
func (c *connections) ShowPublished(p *state.Partition, fx *step.Effects) {
	for _, w := range c.watches {
		if p != nil && w.topic == p.Topic {
			c.serveWatch(w, fx)
		}
	}
}

func (c *connections) serveWatch(w *watch, fx *step.Effects) {
	t := c.Meta.ByName[w.topic]
	if t == nil {
		return
	}
	c.Work.Add(t.Width())
	first := w.first
	for i := range t.Width() {
		number := (first + i) % t.Width()
		if p := c.PartitionAt(t.At(number)); p != nil {
			c.copyPartition(w, number, t.At(number).Group, p, fx)
		}
	}
}

// copyPartition sends a partition's messages until the watch has all, has no room, or waits for the disk.
func (c *connections) copyPartition(w *watch, number int, group uint32, p *state.Partition, fx *step.Effects) {
	for !w.reading && w.cn.Open() {
		at := w.cursorOf(number, p)
		run := p.PublicRun(at.next)
		if run.Lo >= run.Hi {
			at.caughtUp = true
			return
		}
		room := outputWindow - w.cn.Unsent - w.cn.Framed
		if at.caughtUp {
			room += int64(watchBuffer / len(c.watches))
		}
		if room <= 0 {
			return
		}
		f := &storage.Fetch{Group: group, Partition: p.ID, From: run.Lo, UpTo: run.Hi, Most: watchBatch, Bytes: uint64(room)}
		f.Done = func(*step.Effects) { c.sendCopies(w, number, f) }
		w.reading, w.first = true, number+1
		c.writer.Fetch(f, fx)
	}
}

// sendCopies completes a read of a watch.
func (c *connections) sendCopies(w *watch, number int, f *storage.Fetch) {
	w.reading, w.cursors[number].next = false, f.UpTo
	c.Progressed()
	c.Work.Add(len(f.Items))
	cn := w.cn
	if !cn.Open() {
		return
	}
	if f.UpTo == f.From {
		cn.session.Refuse("this node cannot read the topic's index from its disk; ask another node")
		c.touch(cn)
	}
	for _, x := range f.Items {
		if x.Content != nil {
			cn.Framed += int64(len(x.Content)) + int64(nsq.MessageFrame)
			cn.Message(x.LogTime, 1, nsq.ID(uint64(f.Partition)*state.MaxOffset+x.Offset), x.Content, x.Sum)
		}
	}
}

// handleWatcher executes a command of a watching client, and reports false if the command is
// the same for every client.
func (c *connections) handleWatcher(cn *Conn, command nsq.Command) bool {
	switch command.Kind {
	case nsq.CmdSub:
		c.startWatch(cn, command)
	case nsq.CmdRdy, nsq.CmdFin, nsq.CmdReq, nsq.CmdTouch, nsq.CmdReject, nsq.CmdPostpone, nsq.CmdPull:
		cn.session.Refuse("a watching client needs no credit, and has no message to answer")
	default:
		return false
	}
	return true
}
