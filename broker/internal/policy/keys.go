package policy

import (
	"encoding/json"
	"slices"

	"pestle/broker/internal/keyvalue"
	"pestle/broker/nsq"
)

// Type is the type of a key's values.
type Type uint8

// The types of keys, each with the type of its field in Policy.
const (
	Whole    Type = iota // int64
	Decimal              // keyvalue.Thousandths
	Duration             // int64, in ns
	Topic                // string; the name of a topic, or empty
	Bool                 // bool
)

// Key describes one key of a policy. The JSON form, the stored form, the flags of `pestle
// channel policy`, the keys of a topics file and the form of the admin UI all come from Keys.
type Key struct {
	Name      string
	Type      Type
	Default   string // JSON; empty for the zero value
	OrderOnly string // JSON; replaces Default in a policy that only asks for order, so that retries stay as in NSQ
	Needs     string // the key without which this one has no meaning, if any

	Help        string // help of the flag, without Default; the word in backquotes names the flag's value
	Label, Hint string // texts of the field in the admin UI
	Place       int    // position of that field in the form

	tag         uint64 // identifies the key in the stored form; never reused
	level       uint8  // lowest feature level that can store a value other than zero
	least, most int64  // range of a number
	field       func(*Policy) any
}

// Limits of a policy's values.
const (
	maxAttempts   = 1<<16 - 1
	maxDelay      = 365 * keyvalue.Day
	maxRetrying   = 1_000_000
	maxPauseAfter = 100_000
)

// To add a key, add a field to Policy and a row with the next tag and the unreleased feature
// level. Stored policies lack the key, so its zero value must keep today's behaviour, and must
// be its default.
//
//det:table the keys of a policy, never written
var keys = []Key{{
	Name: "max_attempts", Type: Whole, Default: "5", OrderOnly: "0",
	tag: 1, level: 2, most: maxAttempts, field: func(p *Policy) any { return &p.MaxAttempts },
	Help:  "`failures` after which a message becomes a dead letter; 0 for never",
	Place: 1, Label: "Attempts", Hint: "Failures before a message is a dead letter. 0 retries forever.",
}, {
	Name: "backoff", Type: Duration, Default: `"1s"`, OrderOnly: `"0s"`,
	tag: 2, level: 2, most: maxDelay, field: func(p *Policy) any { return &p.Backoff },
	Help:  "`duration` to wait after the first failure",
	Place: 3, Label: "First delay", Hint: "The delay after the first failure.",
}, {
	Name: "backoff_multiplier", Type: Decimal, Default: "2",
	tag: 3, level: 2, least: 1000, most: 100_000, field: func(p *Policy) any { return &p.Multiplier },
	Help:  "`factor` by which the wait grows with each failure",
	Place: 5, Label: "Delay multiplier", Hint: "Each failure lengthens the delay by this factor.",
}, {
	Name: "max_backoff", Type: Duration, Default: `"30s"`,
	tag: 4, level: 2, most: maxDelay, field: func(p *Policy) any { return &p.MaxBackoff },
	Help:  "longest `duration` to wait",
	Place: 4, Label: "Longest delay", Hint: "It includes the jitter.",
}, {
	Name: "jitter", Type: Decimal, Default: "0.2",
	tag: 5, level: 2, most: 1000, field: func(p *Policy) any { return &p.Jitter },
	Help:  "largest `fraction` that is added to a wait at random",
	Place: 6, Label: "Jitter", Hint: "A delay grows by up to this fraction.",
}, {
	Name: "dead_letter_topic", Type: Topic, Needs: "max_attempts", // Parse derives the default from the channel's topic
	tag: 6, level: 2, field: func(p *Policy) any { return &p.DeadLetterTopic },
	Help:  "`topic` that receives the dead letters (default TOPIC.dead)",
	Place: 2, Label: "Dead-letter topic", Hint: "By default, the topic's name plus .dead.",
}, {
	Name: "honor_requeue_delay", Type: Bool, OrderOnly: "true",
	tag: 7, level: 2, field: func(p *Policy) any { return &p.HonorRequeueDelay },
	Help:  "wait for the delay that a consumer requests, if that is longer",
	Place: 11, Label: "Honor requeue delays", Hint: "A consumer may ask for a longer delay.",
}, {
	// The default is that of go-nsq's Config.MaxAttempts. That client finishes a message with a
	// higher attempt count without calling its handler.
	Name: "max_reported_attempts", Type: Whole, Default: "5", OrderOnly: "0",
	tag: 8, level: 2, most: maxAttempts, field: func(p *Policy) any { return &p.MaxReportedAttempts },
	Help:  "highest attempt `count` that consumers see; 0 for no limit",
	Place: 10, Label: "Highest attempt reported", Hint: "The highest count that consumers see. 0 sets no limit.",
}, {
	Name: "max_retrying", Type: Whole, Default: "100000",
	tag: 9, level: 2, least: 1, most: maxRetrying, field: func(p *Policy) any { return &p.MaxRetrying },
	Help:  "failed `messages` at which the channel delivers nothing new",
	Place: 9, Label: "Most failed messages", Hint: "At this many, only retries are delivered.",
}, {
	Name: "pause_after_dead", Type: Whole, Needs: "max_attempts",
	tag: 10, level: 2, most: maxPauseAfter, field: func(p *Policy) any { return &p.PauseAfterDead },
	Help:  "pause the channel after this `number` of dead letters in --pause-window",
	Place: 7, Label: "Pause after dead letters", Hint: "This many within the window pause the channel. 0 never does.",
}, {
	Name: "pause_window", Type: Duration, Default: `"1m"`,
	tag: 11, level: 2, least: keyvalue.Millisecond, most: maxDelay, field: func(p *Policy) any { return &p.PauseWindow },
	Help:  "`duration` in which --pause-after-dead counts",
	Place: 8, Label: "Pause window", Hint: "The time over which dead letters are counted.",
}, {
	Name: "ordered", Type: Bool,
	tag: 12, level: 2, field: func(p *Policy) any { return &p.Ordered },
	Help:  "deliver each partition in order to one consumer",
	Place: 12, Label: "Ordered", Hint: "One consumer and one message at a time in each partition. Alone, it leaves retries as in NSQ.",
}}

// Keys returns the keys of a policy, in the order of its JSON form.
func Keys() []Key { return slices.Clone(keys) }

// reader returns the field that reads the key's JSON value into p.
func (k Key) reader(p *Policy) keyvalue.Field {
	switch to := k.field(p); k.Type {
	case Whole:
		return keyvalue.Int(k.Name, to.(*int64), k.least, k.most)
	case Decimal:
		return keyvalue.Decimal(k.Name, to.(*keyvalue.Thousandths), keyvalue.Thousandths(k.least), keyvalue.Thousandths(k.most))
	case Duration:
		return keyvalue.Duration(k.Name, to.(*int64), k.least, k.most)
	case Topic:
		return keyvalue.String(k.Name, to.(*string), "a topic name (1 to 64 letters, digits, dots, hyphens or underscores)", isTopicOrEmpty)
	default:
		return keyvalue.Bool(k.Name, to.(*bool))
	}
}

func isTopicOrEmpty(name string) bool { return name == "" || nsq.ValidName(name) }

// inRange reports whether the key's value in p is one that its reader accepts.
func (k Key) inRange(p *Policy) bool {
	switch v := k.field(p).(type) {
	case *int64:
		return k.least <= *v && *v <= k.most
	case *keyvalue.Thousandths:
		return k.least <= int64(*v) && int64(*v) <= k.most
	case *string:
		return isTopicOrEmpty(*v)
	default:
		return true
	}
}

// show returns the key's value in p as JSON.
func (k Key) show(p *Policy) ([]byte, error) {
	if k.Type == Duration {
		return json.Marshal(keyvalue.FormatDuration(*k.field(p).(*int64)))
	}
	return json.Marshal(k.field(p))
}
