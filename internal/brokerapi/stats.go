package brokerapi

import (
	"encoding/json"
	"net/url"
	"strconv"
)

// StatsQuery selects what GET /stats returns. The zero value asks for all topics, without
// connections and memory figures.
type StatsQuery struct {
	Topic, Channel  string // if set, only this topic, and only this channel
	Clients, Memory bool
	Idle            bool // list the idle connections too
}

// Values returns the query parameters. They ask for the messages of the whole cluster, whatever
// the broker's --stats-scope is.
func (q StatsQuery) Values() url.Values {
	values := url.Values{
		"format": {"json"}, "scope": {"cluster"},
		"include_clients": {strconv.FormatBool(q.Clients)}, "include_mem": {strconv.FormatBool(q.Memory)},
	}
	if q.Idle {
		values.Set("include_idle", "true")
	}
	if q.Topic != "" {
		values.Set("topic", q.Topic)
	}
	if q.Channel != "" {
		values.Set("channel", q.Channel)
	}
	return values
}

// Stats is the response to GET /stats. It has NSQ's keys in NSQ's order, so that
// nsqadmin and existing scripts can read it. backend_depth is always 0, because there are no
// separate queues in memory and on disk. Keys that NSQ lacks come last, so the
// response of an nsqd decodes too, with Node 0.
type Stats struct {
	Version   string       `json:"version"`
	Health    string       `json:"health"`
	StartTime int64        `json:"start_time"` // seconds since the Unix epoch
	Topics    []Topic      `json:"topics"`     // null if the requested topic does not exist; [] if there are no topics
	Memory    *Memory      `json:"memory,omitempty"`
	Producers []Connection `json:"producers"`

	Node       uint64        `json:"node"`
	Quarantine string        `json:"quarantine,omitempty"` // why this node has stopped participating; empty if it has not
	Groups     []GroupStatus `json:"groups"`
	Busy       bool          `json:"busy,omitempty"` // this node has refused publishes in the last seconds, because the cluster is overloaded

	JournalBytes int64 `json:"journal_bytes"`        // size of this node's journal files
	NeededBytes  int64 `json:"journal_needed_bytes"` // the part of them that stored messages take

	// The space of the data directory's file system, in bytes. Both are absent if it is unknown.
	DiskFree  *int64 `json:"disk_free_bytes,omitempty"`
	DiskTotal int64  `json:"disk_total_bytes,omitempty"`

	Idle []Connection `json:"idle_clients,omitempty"` // they have neither published nor subscribed; only with include_idle
}

// Topic describes a topic. Its counts are the sums over its partitions.
type Topic struct {
	Name         string    `json:"topic_name"`
	Channels     []Channel `json:"channels"`
	Depth        int64     `json:"depth"`
	BackendDepth int64     `json:"backend_depth"`
	MessageCount int64     `json:"message_count"`
	MessageBytes int64     `json:"message_bytes"`
	Paused       bool      `json:"paused"`
	Latency      Latency   `json:"e2e_processing_latency"`
	Group        uint32    `json:"group"`
	Leads        bool      `json:"leads"` // this node is the group's leader; only the leader knows in-flight and deferred counts

	PartitionCount int         `json:"partition_count"`
	Partitions     []Partition `json:"partitions,omitempty"` // absent if there is only one
	StoredBytes    int64       `json:"stored_bytes"`
	Expired        int64       `json:"expired_count"` // while the topic had no channel

	Removals   map[string]int64 `json:"removed,omitempty"` // by cause: before a channel had them, or with their channel
	Refused    map[string]int64 `json:"refused,omitempty"` // messages that this node has refused, by error code
	Duplicates int64            `json:"duplicate_count"`   // messages that this node has answered as duplicates

	Deduplication *Deduplication `json:"deduplication,omitempty"` // absent if the topic has neither a window nor keys

	ID uint32 `json:"topic_id,omitempty"` // changes when the topic is deleted and created again
}

// Deduplication describes the idempotency keys that a topic remembers.
type Deduplication struct {
	Keys   int64 `json:"keys"`
	Window int64 `json:"window_ms"` // how far back a retry is recognized
}

// Channel describes a channel. Its counts are the sums over the topic's partitions.
type Channel struct {
	Name          string       `json:"channel_name"`
	Depth         int64        `json:"depth"` // waiting messages, excluding in-flight and deferred ones
	BackendDepth  int64        `json:"backend_depth"`
	InFlight      int64        `json:"in_flight_count"`
	Deferred      int64        `json:"deferred_count"`
	MessageCount  int64        `json:"message_count"`
	RequeueCount  int64        `json:"requeue_count"`
	TimeoutCount  int64        `json:"timeout_count"`
	ClientCount   int          `json:"client_count"`
	Clients       []Connection `json:"clients"` // null if include_clients is false
	Paused        bool         `json:"paused"`
	Latency       Latency      `json:"e2e_processing_latency"`
	FinishedBelow int64        `json:"finished_below"` // every offset below this one is finished; not an NSQ key
	Expired       int64        `json:"expired_count"`
	Removed       int64        `json:"removed_count"` // cancelled or deleted by ID

	Removals map[string]int64 `json:"removed,omitempty"` // all messages that have left the channel, by cause

	OldestAge int64 `json:"oldest_message_age_ms"`

	DeadLetters int64           `json:"dead_letter_count"`
	Redriven    int64           `json:"redriven_count"`
	Retrying    int64           `json:"retrying_count"`
	Policy      json.RawMessage `json:"policy,omitempty"` // as in GET /channel/policy

	Relayed int64  `json:"relayed_count"`   // part of in_flight_count that went through the relay
	Owner   *Owner `json:"owner,omitempty"` // only on an ordered channel of a topic with one partition
}

// Partition describes one partition in GET /stats.
type Partition struct {
	Number       int                `json:"partition"`
	Group        uint32             `json:"group"`
	Leader       uint64             `json:"leader"` // 0 if none is known
	Leads        bool               `json:"leads"`
	Depth        int64              `json:"depth"`
	MessageCount int64              `json:"message_count"`
	MessageBytes int64              `json:"message_bytes"`
	Channels     []PartitionChannel `json:"channels"`
}

// PartitionChannel describes a channel on one partition.
type PartitionChannel struct {
	Name          string `json:"channel_name"`
	Depth         int64  `json:"depth"`
	InFlight      int64  `json:"in_flight_count"`
	Deferred      int64  `json:"deferred_count"`
	FinishedBelow int64  `json:"finished_below"`
	Paused        bool   `json:"paused"`
	Owner         *Owner `json:"owner,omitempty"`
}

// Owner identifies the consumer that owns a partition on an ordered channel. That node's
// statistics list a client with the same connection number.
type Owner struct {
	Node       uint64 `json:"node"`
	Connection uint64 `json:"connection"`
}

// Latency is the distribution of the time from publish to FIN.
type Latency struct {
	Count       int64        `json:"count"`
	Percentiles []Percentile `json:"percentiles"` // null unless percentiles are configured
}

// Percentile is one quantile of a Latency.
type Percentile struct {
	Quantile float64 `json:"quantile"`
	Value    float64 `json:"value"` // in ns
}

// Connection describes the TCP connection of a consumer or a producer.
type Connection struct {
	ClientID        string `json:"client_id"`
	Hostname        string `json:"hostname"`
	Version         string `json:"version"`
	RemoteAddress   string `json:"remote_address"`
	State           int    `json:"state"`
	ReadyCount      int64  `json:"ready_count"`
	InFlightCount   int64  `json:"in_flight_count"`
	MessageCount    int64  `json:"message_count"`
	FinishCount     int64  `json:"finish_count"`
	RequeueCount    int64  `json:"requeue_count"`
	ConnectTime     int64  `json:"connect_ts"` // seconds since the Unix epoch
	SampleRate      int64  `json:"sample_rate"`
	Deflate         bool   `json:"deflate"`
	Snappy          bool   `json:"snappy"`
	UserAgent       string `json:"user_agent"`
	Authed          bool   `json:"authed,omitempty"`
	AuthIdentity    string `json:"auth_identity,omitempty"`
	AuthIdentityURL string `json:"auth_identity_url,omitempty"`
	TopologyZone    string `json:"topology_zone"`
	TopologyRegion  string `json:"topology_region"`

	PubCounts []PubCount `json:"pub_counts,omitempty"`

	TLS                           bool   `json:"tls"`
	TLSCipherSuite                string `json:"tls_cipher_suite"`
	TLSVersion                    string `json:"tls_version"`
	TLSNegotiatedProtocol         string `json:"tls_negotiated_protocol"`
	TLSNegotiatedProtocolIsMutual bool   `json:"tls_negotiated_protocol_is_mutual"`

	Relayed    int64  `json:"relayed_count"` // part of in_flight_count that came through the relay
	Connection uint64 `json:"connection"`    // not an NSQ key
}

// PubCount is the number of messages that a connection has published to a topic.
type PubCount struct {
	Topic string `json:"topic"`
	Count int64  `json:"count"`
}

// Memory has the figures of the Go runtime.
type Memory struct {
	HeapObjects       uint64 `json:"heap_objects"`
	HeapIdleBytes     uint64 `json:"heap_idle_bytes"`
	HeapInUseBytes    uint64 `json:"heap_in_use_bytes"`
	HeapReleasedBytes uint64 `json:"heap_released_bytes"`
	GCPauseUsec100    uint64 `json:"gc_pause_usec_100"`
	GCPauseUsec99     uint64 `json:"gc_pause_usec_99"`
	GCPauseUsec95     uint64 `json:"gc_pause_usec_95"`
	NextGCBytes       uint64 `json:"next_gc_bytes"`
	GCTotalRuns       uint32 `json:"gc_total_runs"`
}

// Topic returns the topic with a name, and reports whether there is one.
func (s Stats) Topic(name string) (Topic, bool) {
	for _, t := range s.Topics {
		if t.Name == name {
			return t, true
		}
	}
	return Topic{}, false
}

// Channel returns the channel with a name, and reports whether there is one.
func (t Topic) Channel(name string) (Channel, bool) {
	for _, c := range t.Channels {
		if c.Name == name {
			return c, true
		}
	}
	return Channel{}, false
}

// AllPartitions returns the topic's partitions, even if it has only one.
func (t Topic) AllPartitions() []Partition {
	if len(t.Partitions) > 0 {
		return t.Partitions
	}
	only := Partition{Group: t.Group, Leads: t.Leads, Depth: t.Depth, MessageCount: t.MessageCount, MessageBytes: t.MessageBytes}
	for _, c := range t.Channels {
		only.Channels = append(only.Channels, PartitionChannel{c.Name, c.Depth, c.InFlight, c.Deferred, c.FinishedBelow, c.Paused, c.Owner})
	}
	return []Partition{only}
}

// Unfinished returns the number of messages that are waiting, in flight or deferred.
func (c Channel) Unfinished() int64 { return c.Depth + c.InFlight + c.Deferred }
