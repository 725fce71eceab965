package delivery

import (
	"cmp"
	"slices"

	"pestle/broker/step"
)

// A consumer whose handler hangs still answers heartbeats, and keeps its RDY count. If it kept
// its partitions of an ordered channel too, each message would use up its attempts there. A
// timeout therefore bars the consumer from the partition for a while. The partition's leader
// decides that by itself, and the stored assignment does not change.

const (
	firstBar    = 4 // length of the first bar, in multiples of the time for which the message was held
	maxDoubling = 4 // number of times that further timeouts double it
	minHeld     = 1000 * step.Millisecond
)

// bar keeps a consumer from owning a partition.
type bar struct {
	until    int64 // monotonic time
	timeouts int   // since the consumer's last FIN
}

// barHolder bars the holder of a message that has timed out, if the channel is ordered.
func (c *Delivery) barHolder(it *item) {
	if b, o := &it.holder.bar, &it.ch.order; o.active && it.holder != &it.ch.absent {
		held := min(max(c.Now.Mono-it.started, minHeld), step.MaxDuration/(firstBar<<maxDoubling))
		*b = bar{c.Now.Mono + held*firstBar<<min(b.timeouts, maxDoubling), b.timeouts + 1}
		o.stale = true
	}
}

// liftBar is called for every FIN, even a failed one, because it shows that the handler runs.
func (c *Delivery) liftBar(cn *Consumer) {
	if cn.bar.timeouts > 0 && cn.Channel != nil {
		cn.bar = bar{}
		c.consumerChanged(cn.Channel, cn)
	}
}

func (c *Delivery) isBarred(cn *Consumer) bool { return c.Now.Mono < cn.bar.until }

// withoutBarred returns the best of the possible owners, and the monotonic time at which the
// first bar ends, or 0 if none is barred. Best are the clients without a barred connection. Next
// come a barred client's other connections, which may belong to another process after all. If
// all are barred, the one whose bar ends first gets another try.
func (c *Delivery) withoutBarred(able []*Consumer) (best []*Consumer, until int64) {
	barred := slices.DeleteFunc(slices.Clone(able), func(cn *Consumer) bool { return !c.isBarred(cn) })
	if len(barred) == 0 {
		return able, 0
	}
	first := slices.MinFunc(barred, func(a, b *Consumer) int { return cmp.Compare(a.bar.until, b.bar.until) })
	for _, connections := range clientsOf(able) {
		if !slices.ContainsFunc(connections, c.isBarred) {
			best = append(best, connections...)
		}
	}
	if len(best) == 0 {
		best = slices.DeleteFunc(able, c.isBarred)
	}
	if len(best) == 0 {
		best = append(best, first)
	}
	return best, first.bar.until
}
