package queue

import (
	"fmt"
	"strings"

	"pestle/history"
)

// Record is a pointer to one of this package's record types.
type Record interface {
	// fields passes each field to the codec, and returns the record's name.
	fields(c *codec) string
}

// prefix starts the name of each note. See history.IsSideNote.
const prefix = "queue-"

// IsRecord reports whether the What of a note names a record.
func IsRecord(what string) bool { return strings.HasPrefix(what, prefix) }

// Encode returns the note for a record. The caller sets its Seq, T and Src. Fields that have
// no counterpart in an event are in its Text, as name=value pairs.
func Encode(r Record) history.Event {
	e := history.Event{Ev: history.Note}
	c := codec{event: &e}
	e.What = prefix + r.fields(&c)
	e.Text = string(c.text)
	return e
}

// Decode returns the record in a note.
func Decode(e *history.Event) (Record, error) {
	r := newRecord(strings.TrimPrefix(e.What, prefix))
	if r == nil {
		return nil, fmt.Errorf("unknown record %.40q", e.What)
	}
	c := codec{event: e, decoding: true, unread: strings.Fields(e.Text)}
	r.fields(&c)
	if c.err == nil && len(c.unread) > 0 {
		c.err = fmt.Errorf("the field %.40q is unknown or repeated", c.unread[0])
	}
	return r, c.err
}

func newRecord(name string) Record {
	switch name {
	case "request":
		return &Request{}
	case "result":
		return &Result{}
	case "listed":
		return &Listed{}
	case "counters":
		return &Counters{}
	case "level":
		return &Level{}
	case "leader":
		return &Leader{}
	case "placement":
		return &Placement{}
	case "delays":
		return &Delays{}
	case "round-ended":
		return &RoundEnded{}
	case "final":
		return &Final{}
	case "audited":
		return &Audited{}
	case "subscribe":
		return &Subscribe{}
	case "subscribed":
		return &Subscribed{}
	case "ready":
		return &Ready{}
	case "reading":
		return &Reading{}
	case "delivery":
		return &Delivery{}
	case "answer":
		return &Answer{}
	case "rejected":
		return &Rejected{}
	case "pull":
		return &Pull{}
	case "pull-ended":
		return &PullEnded{}
	case "closed":
		return &Closed{}
	}
	return nil
}

func (r *Request) fields(c *codec) string {
	c.column(&c.event.Topic, &r.Topic)
	c.column(&c.event.Channel, &r.Channel)
	c.column(&c.event.Target, &r.Broker)
	number(c, "n", &r.N)
	word(c, "op", &r.Op)
	word(c, "process", &r.Process)
	c.flag("invalid", &r.Invalid)
	number(c, "first", &r.First)
	number(c, "count", &r.Count)
	number(c, "size", &r.Size)
	word(c, "key", &r.Key)
	word(c, "headers", &r.Headers)
	word(c, "idempotency_key", &r.IdempotencyKey)
	number(c, "delay", &r.Delay)
	number(c, "own_ttl", &r.TTL)
	number(c, "tcp", &r.TCP)
	number(c, "partition", &r.Partition)
	number(c, "partitions", &r.Partitions)
	c.position("pos", &r.Pos)
	word(c, "to", &r.To.Kind)
	number(c, "back", &r.To.Back)
	c.position("value", &r.To.Value)
	optional(c, "policy", &r.Policy, (*Policy).fields)
	optional(c, "retention", &r.Retention, (*Retention).fields)
	number(c, "rate", &r.Rate)
	word(c, "from", &r.From)
	c.flag("chosen", &r.Chosen)
	number(c, "window", &r.Window)
	number(c, "max_keys", &r.MaxKeys)
	word(c, "state", &r.State)
	return "request"
}

func (p *Policy) fields(c *codec) {
	c.flag("ordered", &p.Ordered)
	c.flag("retries", &p.Retries)
	number(c, "max_attempts", &p.MaxAttempts)
	number(c, "backoff", &p.Backoff)
	number(c, "max_backoff", &p.MaxBackoff)
	number(c, "multiplier", &p.Multiplier)
	number(c, "jitter", &p.Jitter)
	word(c, "dead_letter_topic", &p.DeadLetterTopic)
	c.flag("honor_requeue_delay", &p.HonorRequeueDelay)
	number(c, "max_reported_attempts", &p.MaxReportedAttempts)
	number(c, "max_retrying", &p.MaxRetrying)
	number(c, "pause_after_dead", &p.PauseAfterDead)
	number(c, "pause_window", &p.PauseWindow)
}

func (r *Retention) fields(c *codec) {
	number(c, "max_age", &r.MaxAge)
	number(c, "max_bytes", &r.MaxBytes)
	c.flag("keep_unfinished", &r.KeepUnfinished)
	number(c, "ttl", &r.TTL)
	number(c, "max_length", &r.MaxLength)
	c.flag("drop_oldest", &r.DropOldest)
}

func (r *Result) fields(c *codec) string {
	number(c, "n", &r.N)
	word(c, "outcome", &r.Outcome)
	word(c, "code", &r.Code)
	c.position("pos", &r.Pos)
	number(c, "partition", &r.Partition)
	c.flag("duplicate", &r.Duplicate)
	number(c, "discarded", &r.Discarded)
	number(c, "moved", &r.Moved)
	c.flag("done", &r.Done)
	optional(c, "policy", &r.Policy, (*Policy).fields)
	optional(c, "retention", &r.Retention, (*Retention).fields)
	return "result"
}

func (m *Message) encode(c *codec) {
	number(c, "message", &m.Number)
	c.position("pos", &m.Pos)
	number(c, "timestamp", &m.Timestamp)
	number(c, "attempts", &m.Attempts)
	word(c, "key", &m.Key)
	word(c, "headers", &m.Headers)
	word(c, "dead_topic", &m.Death.Topic)
	word(c, "dead_channel", &m.Death.Channel)
	c.position("dead_pos", &m.Death.Pos)
	word(c, "dead_reason", &m.Death.Reason)
	number(c, "dead_failures", &m.Death.Failures)
	word(c, "dead_error", &m.Death.Error)
}

func (l *Listed) fields(c *codec) string {
	number(c, "n", &l.N)
	l.encode(c)
	word(c, "state", &l.State)
	c.flag("exact", &l.Exact)
	return "listed"
}

func (k *Counters) fields(c *codec) string {
	c.column(&c.event.Channel, &k.Channel)
	number(c, "n", &k.N)
	number(c, "partitions", &k.Partitions)
	c.flag("paused", &k.Paused)
	number(c, "unfinished", &k.Unfinished)
	number(c, "messages", &k.Messages)
	number(c, "expired", &k.Expired)
	number(c, "dead", &k.Dead)
	number(c, "redriven", &k.Redriven)
	number(c, "discarded", &k.Discarded)
	return "counters"
}

func (l *Level) fields(c *codec) string {
	number(c, "least", &l.Least)
	number(c, "most", &l.Most)
	c.flag("few_keys", &l.FewKeys)
	return "level"
}

func (*Final) fields(*codec) string { return "final" }

func (a *Audited) fields(c *codec) string {
	c.column(&c.event.Topic, &a.Topic)
	return "audited"
}

func (s *Subscribe) fields(c *codec) string {
	c.column(&c.event.Topic, &s.Topic)
	c.column(&c.event.Channel, &s.Channel)
	c.column(&c.event.Target, &s.Broker)
	number(c, "conn", &s.Conn)
	word(c, "client", &s.Client)
	word(c, "process", &s.Process)
	number(c, "msg_timeout", &s.MsgTimeout)
	c.flag("extended", &s.Extended)
	c.flag("sampled", &s.Sampled)
	number(c, "max_bytes", &s.MaxBytes)
	c.flag("over_http", &s.OverHTTP)
	return "subscribe"
}

func (s *Subscribed) fields(c *codec) string {
	number(c, "conn", &s.Conn)
	return "subscribed"
}

func (r *Ready) fields(c *codec) string {
	number(c, "conn", &r.Conn)
	number(c, "count", &r.Count)
	return "ready"
}

func (r *Reading) fields(c *codec) string {
	number(c, "conn", &r.Conn)
	c.flag("stopped", &r.Stopped)
	return "reading"
}

func (d *Delivery) fields(c *codec) string {
	number(c, "conn", &d.Conn)
	d.encode(c)
	number(c, "size", &d.Size)
	return "delivery"
}

func (a *Answer) fields(c *codec) string {
	number(c, "conn", &a.Conn)
	word(c, "verb", &a.Verb)
	c.position("pos", &a.Pos)
	number(c, "delay", &a.Delay)
	word(c, "reason", &a.Reason)
	return "answer"
}

func (r *Rejected) fields(c *codec) string {
	number(c, "conn", &r.Conn)
	word(c, "verb", &r.Verb)
	c.position("pos", &r.Pos)
	word(c, "code", &r.Code)
	return "rejected"
}

func (k *Closed) fields(c *codec) string {
	number(c, "conn", &k.Conn)
	c.flag("by_broker", &k.ByBroker)
	word(c, "code", &k.Code)
	return "closed"
}
