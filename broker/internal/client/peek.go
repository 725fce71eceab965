package client

import (
	"bytes"
	"cmp"

	"pestle/broker/index"
	"pestle/broker/internal/delivery"
	"pestle/broker/internal/guard"
	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
)

// Limits of one ReqPeek, so that it does not block the event loop for long. A single
// message may exceed maxPeekBytes.
const (
	maxPeekExamined = 4096
	maxPeekBytes    = 1 << 20
)

// peek handles a ReqPeek. It finds the next run of messages that are in the requested state,
// and reads them.
func (c *admin) peek(r *step.Request, fx *step.Effects) {
	at := r.History.Position
	at.OnePartition = true
	t, channel, at := c.targetOf(r, at, fx)
	if t == nil {
		return
	}
	x := t.At(at.Partition)
	v := &peeking{c: c, request: r, partition: x.Partition, channel: channel, width: t.Width()}
	v.page.Partition, v.page.Exact = at.Partition, c.consensus.Replica(x.Group).Leads
	p := c.PartitionAt(x)
	if p == nil || r.History.Count <= 0 {
		v.reply(nil, 0, fx)
		return
	}
	run := v.nextRun(p, at.Value)
	f := c.writer.NewFetch(x.Group, x.Partition)
	f.From, f.UpTo, f.Most = run.Lo, run.Hi, r.History.Count
	f.Bytes, f.BytesGuard = uint64(cmp.Or(c.Config.Thresholds.MaxPeekBytes, maxPeekBytes)), guard.MaxPeekBytes
	f.Done = func(fx *step.Effects) {
		defer c.writer.Release(f)
		if f.UpTo == f.From && run.Lo < run.Hi {
			fx.Reply(r.ID, step.CodeUnreadable, "this node cannot read the topic's index from its disk; ask another node")
			return
		}
		v.add(f.Items)
		v.reply(c.PartitionAt(x), f.UpTo, fx)
	}
	c.writer.Fetch(f, fx)
}

// peeking is a ReqPeek in progress.
type peeking struct {
	c                  *admin
	request            *step.Request
	partition, channel uint32 // the channel is 0 if the request lists all stored messages
	width              int
	page               step.Page
}

// standingOf returns the state of a message, and whether the request lists it.
func (v *peeking) standingOf(m index.Message) (s delivery.Standing, listed bool) {
	if v.channel == 0 {
		return s, true
	}
	if ch := v.c.delivery.Channel(v.partition, v.channel); ch != nil {
		s = ch.StandingOf(m)
	}
	want := v.request.History.State
	return s, s.State != 0 && (want == 0 || s.State == want)
}

// nextRun returns the first range of listed messages at or after an offset. If it finds
// none among the messages that it may examine, the range is empty and starts after those.
func (v *peeking) nextRun(p *state.Partition, from uint64) state.Span {
	if ch := p.Channel(v.channel); ch != nil {
		from = ch.Finished.Next(max(from, ch.Start))
	}
	run, examined := state.Span{Lo: p.Next, Hi: p.Next}, 0
	p.Messages.From(from, func(m index.Message) bool {
		v.c.Work++
		examined++
		_, listed := v.standingOf(m)
		switch found := run.Lo < run.Hi; {
		case listed && found:
			run.Hi = m.Offset + 1
		case listed:
			run = state.Span{Lo: m.Offset, Hi: m.Offset + 1}
		case found:
			return false
		case examined == maxPeekExamined:
			run = state.Span{Lo: m.Offset + 1, Hi: m.Offset + 1}
		}
		return examined < maxPeekExamined && run.Hi-run.Lo < uint64(v.request.History.Count)
	})
	return run
}

// add adds the messages that were read to the page, unless their state has changed since.
func (v *peeking) add(list []state.Copy) {
	for _, x := range list {
		if s, listed := v.standingOf(x.Message); listed {
			v.page.Messages = append(v.page.Messages, step.Peeked{
				ID: nsq.ID(uint64(v.partition)*state.MaxOffset + x.Offset).String(), Offset: x.Offset,
				State: s.State, Attempts: s.Attempts, Due: s.Due, LogTime: x.LogTime, Stored: bytes.Clone(x.Content), Sum: x.Sum,
			})
		}
	}
}

// reply sends the page, which covers the offsets of p below next. p is nil if the partition
// does not exist.
func (v *peeking) reply(p *state.Partition, next uint64, fx *step.Effects) {
	switch number := v.page.Partition; {
	case p != nil && next < p.Next:
		v.page.Next = &step.Position{Kind: step.AtOffset, Value: next, Partition: number, OnePartition: true}
	case number+1 < v.width:
		v.page.Next = &step.Position{Kind: step.AtOffset, Partition: number + 1, OnePartition: true}
	}
	fx.Add(step.Effect{Kind: step.FxReply, Request: v.request.ID, Reply: &step.Reply{Page: &v.page}})
}
