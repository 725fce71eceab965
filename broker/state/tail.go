package state

import (
	"strings"

	"pestle/broker/internal/tally"
)

// TailPrefix starts the name of an ephemeral channel that, from feature level 2, leaves its
// unfinished messages to the next channel if it is the topic's last. Stored logs have such
// channels, which pestle tail created up to release 0.9.0.
const TailPrefix = "pestle-tail-"

// returnsBacklog reports whether closing a channel returns its messages to the partition.
func (g *Group) returnsBacklog(p *Partition, ch *Channel) bool {
	return g.Level > Level1 && len(p.Channels) == 1 && strings.HasPrefix(ch.Name, TailPrefix) && IsEphemeral(ch.Name)
}

// closeAndReturn removes a partition's only channel, and keeps its unfinished messages for
// the next channel.
func (g *Group) closeAndReturn(p *Partition, ch *Channel) {
	from := min(ch.Floor(), p.End())
	var discarded []Span
	p.Unneeded(from, p.Next, func(lo, hi uint64) { discarded = append(discarded, Span{lo, hi}) })
	g.work.Add(len(discarded))
	for _, s := range discarded {
		p.gaps.include(s)
	}
	p.gaps.includeFrom(&p.private, Span{from, p.Next})
	g.count(&p.removals, tally.ChannelDeleted, p.private.Count())
	p.removeChannel(ch)
	p.KeepFrom = from
	g.release(p, from, p.Next) // messages that were published for this channel only
}
