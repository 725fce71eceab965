package generator

import (
	"pestle/history/queue"
)

// mostLogged is the most messages that GET /log returns.
const mostLogged = 64

// inspectLater keeps sending requests that change nothing.
func (t *topic) inspectLater() {
	t.later(t.draws.Below(4*second), func() { t.try(t.drawInspection(), t.inspectLater) })
}

func (t *topic) drawInspection() *call {
	r, ch := t.draws, t.anyChannel()
	reading := func(path string, op queue.Op, channel string, read func([]byte, *queue.Result) error) *call {
		c := newCall(get, path, queue.Request{Op: op, Topic: t.name, Channel: channel})
		c.read = read
		return c
	}
	switch n := r.Below(12); {
	case n < 4:
		c := t.peekCall(ch.name, pick(r, "", "", queue.Waiting, queue.InFlight, queue.Deferred, queue.Dead), nil)
		if r.Permille(700) {
			c.with("limit", r.Between(1, 20))
		}
		if r.Permille(250) {
			c.records[0].Partition = t.anyPartition() + 1
			c.with("partition", c.records[0].Partition-1)
		}
		return c
	case n == 4:
		return t.logCall(t.anyPartition(), 0, nil).with("count", r.Between(1, 10))
	case n == 5:
		return reading("/channel/policy", queue.GetPolicy, ch.name, reader(readPolicy))
	case n == 6:
		return reading("/topic/retention", queue.GetRetention, "", reader(readRetention))
	case n == 7:
		return t.redriveStateCall()
	case n == 9 && t.level >= 3: // what a seek would do
		c := t.withPosition(reading("/channel/seek", queue.Seek, ch.name, nil), pick(r, "to", "start"))
		c.records = nil
		return c
	case n == 8:
		return t.drawLookup()
	default:
		return t.statsCall(nil)
	}
}

func (t *topic) redriveStateCall() *call {
	c := newCall(get, "/channel/redrive", queue.Request{Op: queue.GetRedrive, Topic: t.name, Channel: t.withDeadLetters().name})
	c.read = reader(readRedrive)
	return c
}

func (t *topic) readRedrive(then func()) { t.try(t.redriveStateCall(), then) }

func (t *topic) readLog(then func()) {
	t.try(t.logCall(t.anyPartition(), 0, nil).with("count", 10), then)
}

// drawLookup returns a request whose response is not recorded. It only has to succeed.
func (t *topic) drawLookup() *call {
	c := &call{Request: Request{Method: get, Target: pick(t.draws, "/lookup", "/channels", "/topics", "/nodes", "/stats")}}
	if t.level >= 3 && t.draws.Permille(150) {
		c.Target = "/topic/deduplication"
	}
	switch c.Target {
	case "/lookup", "/channels", "/topic/deduplication":
		c.with("topic", t.name)
	case "/stats":
		c.with("topic", t.name).with("channel", t.anyChannel().name).with("scope", "node").with("include_mem", false)
	}
	return c
}

// peekCall returns the call for one page of a channel's messages. The callback, which may be nil,
// gets the page.
func (t *topic) peekCall(channel string, state queue.State, got func(listJSON)) *call {
	c := newCall(get, "/channel/peek", queue.Request{Op: queue.Peek, Topic: t.name, Channel: channel, State: state})
	if state != "" {
		c.with("state", state)
	}
	c.read = t.listReader(true, got)
	return c
}

// logCall is like peekCall for the stored messages of a partition.
func (t *topic) logCall(partition int, offset uint64, got func(listJSON)) *call {
	c := newCall(get, "/log", queue.Request{Op: queue.Log, Topic: t.name, Partition: partition + 1})
	c.read = t.listReader(false, got)
	return c.with("partition", partition).with("offset", offset)
}

func (t *topic) listReader(paged bool, got func(listJSON)) func([]byte, *queue.Result) error {
	return reader(func(page listJSON, result *queue.Result) {
		for _, m := range page.Messages {
			if m.Unreadable { // this broker's copy is damaged, so the list is incomplete
				result.Outcome, result.Code = queue.Refused, "MESSAGE_UNREADABLE"
				return
			}
			if m.ID == "" { // the list is of no use to the checker
				result.Outcome, result.Code = queue.Refused, "NO_MESSAGE_IDS"
				return
			}
		}
		for _, m := range page.Messages {
			x := queue.Listed{N: result.N, Message: describe(parseBody(m.Body), m.Key, m.headers()), State: m.State, Exact: page.Exact}
			x.Pos, x.Timestamp, x.Attempts = positionOf(m.ID), m.Timestamp, m.Attempts
			t.record(&x)
		}
		if result.Done = paged && page.Next == ""; got != nil {
			got(page)
		}
	})
}

// statsCall returns the call for the topic's counters. The callback, which may be nil, gets them
// if the topic exists.
func (t *topic) statsCall(got func(topicJSON)) *call {
	c := newCall(get, "/stats", queue.Request{Op: queue.Stats, Topic: t.name})
	c.read = reader(func(stats statsJSON, result *queue.Result) {
		if stats.Quarantine != "" { // the broker no longer follows its cluster
			result.Outcome, result.Code = queue.Refused, "QUARANTINED"
			return
		}
		for _, x := range stats.Topics {
			t.record(x.record(result.N, "", x.PartitionCount))
			for _, ch := range x.Channels {
				t.record(ch.record(result.N, ch.Name, x.PartitionCount))
			}
			if got != nil {
				got(x)
			}
		}
	})
	return c.with("format", "json").with("scope", "cluster").with("include_clients", false).with("include_mem", false)
}
