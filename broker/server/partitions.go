package server

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
	"pestle/internal/brokerapi"
)

// partitionCount returns the "partitions" query parameter, or 0 if it is absent.
func partitionCount(values url.Values) (int, error) {
	if !values.Has("partitions") {
		return 0, nil
	}
	n, err := strconv.Atoi(values.Get("partitions"))
	if err != nil || n < 1 || n > state.MaxTopicPartitions {
		return 0, &httpError{http.StatusBadRequest, "INVALID_PARTITIONS", fmt.Sprintf("partitions must be a number from 1 to %d", state.MaxTopicPartitions)}
	}
	return n, nil
}

// partitionParam returns the "partition" query parameter, or nil if it is absent.
func partitionParam(values url.Values) (*int, error) {
	if !values.Has("partition") {
		return nil, nil
	}
	n, err := strconv.Atoi(values.Get("partition"))
	if err != nil || n < 0 {
		return nil, &httpError{http.StatusBadRequest, "INVALID_ARG_PARTITION", "partition must be the number of one of the topic's partitions; the first is 0"}
	}
	return &n, nil
}

// extensionOf returns the key, the headers and the idempotency key of a publish request, or
// nil if it has none. The core checks their limits.
func extensionOf(r *http.Request, values url.Values) (*nsq.Extension, error) {
	var x nsq.Extension
	switch keys := values["key"]; {
	case len(keys) > 1:
		return nil, &httpError{http.StatusBadRequest, "INVALID_KEY", "the key parameter is given more than once; all messages of a request have the same key"}
	case len(keys) == 1:
		x.Key = append([]byte{}, keys[0]...)
	}
	for _, text := range values["header"] {
		name, value, ok := strings.Cut(text, ":")
		if !ok {
			return nil, &httpError{http.StatusBadRequest, "INVALID_HEADER", fmt.Sprintf("header %.64q has no colon; write header=NAME:VALUE", text)}
		}
		x.Headers = append(x.Headers, nsq.Header{Name: []byte(name), Value: []byte(value)})
	}
	for _, ttl := range values["ttl"] {
		x.Headers = append(x.Headers, nsq.Header{Name: []byte(nsq.TTLHeader), Value: []byte(ttl)})
	}
	switch keys := r.Header["Idempotency-Key"]; {
	case len(keys) > 1 || len(keys) == 1 && keys[0] == "":
		return nil, &httpError{http.StatusBadRequest, "INVALID_IDEMPOTENCY_KEY", "send one Idempotency-Key header that is not empty"}
	case len(keys) == 1:
		x.IdempotencyKey = keys[0]
	}
	if x.IsZero() {
		return nil, nil
	}
	return &x, nil
}

func describeReceipt(r step.Receipt, several bool) brokerapi.Receipt {
	out := brokerapi.Receipt{Partition: r.Partition, Offset: r.Offset, Duplicate: r.Duplicate}
	if r.Count > 0 {
		out.ID = r.ID(0).String()
	}
	if several {
		out.IDs = make([]string, 0, r.Count)
		for i := range r.Count {
			out.IDs = append(out.IDs, r.ID(i).String())
		}
	}
	return out
}

// describeKey returns a message's key for a JSON response, or nil if it has none.
func describeKey(key []byte) *string {
	if key == nil {
		return nil
	}
	text := string(key)
	return &text
}

// describeHeaders returns a message's headers for a JSON response, or nil if it has none.
func describeHeaders(list []nsq.Header) map[string]string {
	if len(list) == 0 {
		return nil
	}
	out := make(map[string]string, len(list))
	for _, h := range list {
		out[string(h.Name)] = string(h.Value)
	}
	return out
}

func describeOwner(o *step.Owner) *brokerapi.Owner {
	if o == nil || o.Node == 0 {
		return nil
	}
	return &brokerapi.Owner{Node: o.Node, Connection: uint64(o.Conn)}
}

func describePartitions(list []step.PartitionStats) (out []brokerapi.Partition) {
	for number, p := range list {
		x := brokerapi.Partition{
			Number: number, Group: p.Group, Leader: p.Leader, Leads: p.Leads,
			Depth: p.Depth, MessageCount: p.MessageCount, MessageBytes: p.MessageBytes, Channels: []brokerapi.PartitionChannel{},
		}
		for _, ch := range p.Channels {
			x.Channels = append(x.Channels, brokerapi.PartitionChannel{
				Name: ch.Name, Depth: ch.Depth, InFlight: ch.InFlight, Deferred: ch.Deferred,
				FinishedBelow: ch.FinishedBelow, Paused: ch.Paused, Owner: describeOwner(ch.Owner),
			})
		}
		out = append(out, x)
	}
	return out
}

// partitionsText writes the section of the text statistics that lists the partitions of the
// topics that have several. Without such a topic, it writes nothing.
func partitionsText(b *strings.Builder, st *brokerapi.Stats) {
	title := "\nPartitions:\n"
	for _, t := range st.Topics {
		for _, p := range t.Partitions {
			fmt.Fprintf(b, "%s   %s/%-4d group: %-3d leader: %-3d depth: %-5d msgs: %d\n", title, t.Name, p.Number, p.Group, p.Leader, p.Depth, p.MessageCount)
			title = ""
			for _, ch := range p.Channels {
				fmt.Fprintf(b, "      %-25s depth: %-5d inflt: %-4d def: %-4d", ch.Name, ch.Depth, ch.InFlight, ch.Deferred)
				if ch.Owner != nil {
					fmt.Fprintf(b, " owner: connection %d of node %d", ch.Owner.Connection, ch.Owner.Node)
				}
				b.WriteByte('\n')
			}
		}
	}
}

// The metrics of partitions.
var (
	topicPartitions   = gauge("topic_partitions", "Number of partitions over which the topic's publishes are spread.", "topic")
	topicKeys         = gauge("topic_idempotency_keys", "Idempotency keys that the topic remembers. Reported only for topics with keys or a deduplication window.", "topic")
	topicKeyWindow    = gauge("topic_deduplication_window_seconds", "How far back a repeated publish is recognized: the topic's deduplication window, or less while max_keys shortens it. Without a window, the age of the oldest key, and at least 30 s.", "topic")
	partitionMessages = counter("partition_messages", "Messages published to the partition. Reported only for topics with several partitions.", "topic", "partition")
	partitionLeader   = gauge("partition_leader", "ID of the partition's leader, or 0 if none is known. Reported only for topics with several partitions.", "topic", "partition")
	partitionBacklog  = gauge("partition_unfinished", "Messages of the partition that the channel has not finished. Reported only for topics with several partitions.", "topic", "channel", "partition")
	partitionOwner    = gauge("partition_owner_node", "ID of the node whose consumer owns the partition, or 0 if it has no owner. Reported only for ordered channels.", "topic", "channel", "partition")
)

func (m metrics) partitions(t *step.TopicStats) {
	m.put(topicPartitions, float64(t.PartitionCount), t.Name)
	if t.Keys != (step.KeyStats{}) {
		m.put(topicKeys, float64(t.Keys.Count), t.Name)
		m.put(topicKeyWindow, time.Duration(t.Keys.Window).Seconds(), t.Name)
	}
	m.owners(t, "0")
	for i := range t.Partitions {
		p, number := &t.Partitions[i], strconv.Itoa(i)
		m.put(partitionMessages, float64(p.MessageCount), t.Name, number)
		m.put(partitionLeader, float64(p.Leader), t.Name, number)
		m.owners(&p.TopicStats, number)
		for _, ch := range p.Channels {
			m.put(partitionBacklog, float64(ch.Depth+ch.InFlight+ch.Deferred), t.Name, ch.Name, number)
		}
	}
}

func (m metrics) owners(p *step.TopicStats, number string) {
	for _, ch := range p.Channels {
		if ch.Owner != nil {
			m.put(partitionOwner, float64(ch.Owner.Node), p.Name, ch.Name, number)
		}
	}
}

// leadsAny reports whether this node leads at least one partition of a topic.
func leadsAny(t *step.TopicStats) bool {
	return t.Leads || slices.ContainsFunc(t.Partitions, func(p step.PartitionStats) bool { return p.Leads })
}
