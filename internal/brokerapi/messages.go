package brokerapi

import "encoding/json"

// Receipt is the response to POST /pub and POST /mpub with format=json.
type Receipt struct {
	ID        string   `json:"id,omitempty"` // of the first message; absent if the request had none
	IDs       []string `json:"ids,omitzero"` // only for /mpub
	Partition int      `json:"partition"`
	Offset    uint64   `json:"offset"`
	Duplicate bool     `json:"duplicate"` // the other fields describe the earlier publish with the same idempotency key
}

// Peek is the response to GET /channel/peek.
type Peek struct {
	Topic    string          `json:"topic"`
	Channel  string          `json:"channel"`
	Messages []PeekedMessage `json:"messages"`
	Next     string          `json:"next,omitempty"` // the value of "from" that continues the list; absent at its end
	// Exact is false if this node does not lead all of the partitions that it examined. Only
	// the leader can tell waiting messages from those in flight for certain.
	Exact bool `json:"exact"`
}

// PeekedMessage is one message of a Peek.
type PeekedMessage struct {
	ID         string            `json:"id"`
	Topic      string            `json:"topic"` // for a dead letter, the dead-letter topic
	Partition  int               `json:"partition"`
	Offset     uint64            `json:"offset"`
	State      string            `json:"state"`
	Attempts   uint16            `json:"attempts"`
	Timestamp  int64             `json:"timestamp"` // publish time, in ns since the Unix epoch
	Due        string            `json:"due,omitempty"`
	Key        *string           `json:"key,omitempty"`
	Headers    map[string]string `json:"headers,omitempty"`
	Body       []byte            `json:"body"` // base64-encoded in the JSON
	Unreadable bool              `json:"unreadable,omitempty"`
}

// Log is the response to GET /log. It lists, in offset order, stored messages that at
// least one channel has not finished.
type Log struct {
	Topic     string       `json:"topic"`
	Partition int          `json:"partition,omitempty"`
	Messages  []LogMessage `json:"messages"`
}

// LogMessage is one message of a Log.
type LogMessage struct {
	Offset    uint64 `json:"offset"`
	Timestamp int64  `json:"timestamp"` // publish time, in ns since the Unix epoch
	Body      []byte `json:"body"`      // base64-encoded in the JSON

	Key     *string           `json:"key,omitempty"`
	Headers map[string]string `json:"headers,omitempty"`
	ID      string            `json:"id,omitempty"`
}

// Seek is the response to /channel/seek, and to the creation of a channel with "start".
type Seek struct {
	Skipped  int64 `json:"skipped_count"`  // unfinished messages that the channel gives up
	Replayed int64 `json:"replayed_count"` // messages that become unfinished
}

// Retention is the response to /topic/retention.
type Retention struct {
	Topic     string          `json:"topic"`
	Limits    json.RawMessage `json:"retention"`
	Retained  int64           `json:"retained_count,omitempty"`  // messages that are stored only for a replay
	Discarded int64           `json:"discarded_count,omitempty"` // those that the request has discarded, by ending their retention
}
