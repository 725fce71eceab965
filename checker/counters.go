package checker

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// counts are the exposure counters of one property, by code.
type counts map[string]int64

// Counter describes one exposure counter. Only Label may change from one release
// to the next.
//
// A Code that ends with a hyphen stands for one counter per fault kind. The name
// of the kind completes its Code, LegacyKey and Label.
type Counter struct {
	Property  string // Slug of the property that the counter belongs to.
	Code      string // key in Property.Counters; unique within the property
	LegacyKey string // key in Property.Exposure; empty for a counter that is newer than the codes
	Label     string // Human-readable text, printed after the number.
}

// Counters returns every exposure counter, in the order of the catalog.
func Counters() []Counter {
	return []Counter{
		{NoDataCorruption, "messages-checked", "messages checked", "messages checked"},
		{NoDataCorruption, "messages-without-checksum", "messages without a checksum", "messages without a checksum"},
		{NoDataCorruption, "smallest-messages", "messages of the least sizes", "messages of the least sizes"},
		{NoDataCorruption, "largest-messages", "messages of the largest sizes", "messages of the largest sizes"},
		{NoPhantomMessages, "messages-consumed", "messages consumed", "messages consumed"},
		{MessageOrdering, "first-deliveries", "first deliveries compared", "first deliveries compared"},
		{MessageOrdering, "faults-between-ordered-messages", "faults that separated an ordered pair", "faults that separated an ordered pair"},
		{MessageOrdering, "redeliveries-after-disconnect", "messages that came back to their consumer after its connection was lost", "messages that came back to their consumer after its connection was lost"},
		{NoDataLoss, "messages-acked", "messages acked", "messages acked"},
		{NoDataLoss, "messages-stored", "messages seen still stored", "messages seen still stored"},
		{NoDataLoss, "messages-read-back", "messages read back", "messages read back"},
		{NoDataLoss, "messages-passed-over", "acked messages passed over so far", "acked messages passed over so far"},
		{NoDataLoss, "channels-proven-drained", "channels proven drained", "channels proven drained"},
		{NoDataLoss, "acked-during-", "acked messages in flight or stored during ", "acked messages in flight or stored during "},
		{ProducerProgress, "quiet-windows", "quiet windows after a fault", "quiet windows after a fault"},
		{ProducerProgress, "windows-with-sends", "windows with sends, over all producers", "windows with sends, over all producers"},
		{ConsumerProgress, "quiet-windows", "quiet windows after a fault", "quiet windows after a fault"},
		{ConsumerProgress, "messages-in-time", "messages of a window consumed in time", "messages of a window consumed in time"},
		{ConsumerProgress, "windows-with-backlog", "windows that a backlog outlasted", "windows that a backlog outlasted"},
		{DeliveryGuarantee, "messages-consumed", "messages consumed", "messages consumed"},
		{DeliveryGuarantee, "retries", "retries", "retries"},
		{DeliveryGuarantee, "extra-copies", "second positions of an id", "second positions of an id"},
		{DeliveryGuarantee, "duplicates", "duplicates consumed", "duplicates consumed"},
		{DeliveryGuarantee, "duplicates-explained", "duplicates explained", "duplicates explained"},
		{DeliveryGuarantee, "deliveries-at-risk", "", "deliveries after a fault or a resend"},
		{AckFinality, "durable-finishes", "finishes proven durable", "finishes proven durable"},
		{AckFinality, "durable-finishes-before-failover", "finishes proven durable before their broker ended or another took over", "finishes proven durable before their broker ended or another took over"},
		{Drain, "channels-drained", "channels drained", "channels drained"},
		{FlowControl, "deliveries-counted", "deliveries counted by their client", "deliveries counted by their client"},
		{FlowControl, "deliveries-at-limit", "deliveries that filled the window", "deliveries that filled the window"},
		{FlowControl, "deliveries-after-rdy-change", "deliveries after RDY had changed", "deliveries after RDY had changed"},
		{NotEarly, "deferred-deliveries", "deferred deliveries judged", "deferred deliveries judged"},
		{NotEarly, "requeued-deliveries", "deliveries after a delayed requeue judged", "deliveries after a delayed requeue judged"},
		{NotEarly, "deliveries-exempt", "deliveries exempt for a wrong clock or a fault", "deliveries exempt for a wrong clock or a fault"},
		{PositionConsistency, "positions-known", "positions known", "positions known"},
		{PositionConsistency, "positions-compared", "positions seen once again", "positions seen once again"},
		{AckPositionOrder, "acks-compared", "acks with one before them", "acks with one before them"},
		{PollMonotonic, "messages-read", "messages read in turn", "messages read in turn"},
		{CommitMonotonic, "positions-committed", "positions committed", "positions committed"},
		{CommitMonotonic, "consumers-resumed", "consumers that went on there", "consumers that went on there"},
		{ExclusiveDelivery, "partitions-assigned", "partitions given to a consumer", "partitions given to a consumer"},
		{ExclusiveDelivery, "partitions-reassigned", "partitions given to another one", "partitions given to another one"},
		{WrongDestination, "partitions-compared", "messages whose partition was compared with their ack's", "messages whose partition was compared with their ack's"},
		{Punctual, "delayed-in-time", "messages held back that came in time", "messages held back that came in time"},
		{Punctual, "late-exempt", "late ones exempt for a fault or a backlog", "late ones exempt for a fault or a backlog"},
		{AttemptsTruthful, "first-deliveries", "first deliveries counted", "first deliveries counted"},
		{AttemptsTruthful, "redeliveries", "later deliveries counted", "later deliveries counted"},
		{AttemptsTruthful, "deliveries-exempt", "deliveries exempt for a fault", "deliveries exempt for a fault"},
		{Administration, "pauses", "pauses", "pauses"},
		{Administration, "channels-discarded", "channels emptied or deleted", "channels emptied or deleted"},
		{Refusals, "sends-refused", "sends refused", "sends refused"},
		{Refusals, "sends-unanswered", "sends without an answer", "sends without an answer"},
		{Refusals, "consumer-disconnects", "connections of consumers that ended", "connections of consumers that ended"},
		{BoundedMemory, "memory-samples", "quiet points compared with the first", "quiet points compared with the first"},
		{BoundedMemory, "max-growth-bytes", "bytes more than at the first, at most", "bytes more than at the first, at most"},
		{BoundedMemory, "max-table-entries", "entries in tables, at most", "entries in tables, at most"},
		{BoundedStorage, "storage-samples", "looks at the files of a broker", "looks at the files of a broker"},
		{BoundedStorage, "max-excess-bytes", "bytes beyond what was needed, at most", "bytes beyond what was needed, at most"},
		{ComesBack, "brokers-recovered", "brokers ready again after a fault had ended them", "brokers ready again after a fault had ended them"},
		{Invariants, "clusters-watched", "clusters watched from inside", "clusters watched from inside"},
		{Invariants, "neighbour-checks", "looks at what its neighbours were promised", "looks at what its neighbours were promised"},
	}
}

// Count is the value of one counter in one run.
type Count struct {
	Counter
	Value int64
}

// Counts returns the property's exposure counters, sorted by label. It also reads
// a verdict that was stored without codes. A counter that Counters does not list
// has its stored name as code and label.
func (p Property) Counts() []Count { return p.countsIn(Counters()) }

// Count returns the value of the counter with this code, or 0 if there is none.
func (p Property) Count(code string) int64 {
	for _, c := range p.Counts() {
		if c.Code == code {
			return c.Value
		}
	}
	return 0
}

func (p Property) countsIn(counters []Counter) []Count {
	values, name := p.Counters, func(c Counter) string { return c.Code }
	if len(values) == 0 {
		values, name = p.Exposure, func(c Counter) string { return c.LegacyKey }
	}
	var list []Count
	for _, stored := range slices.Sorted(maps.Keys(values)) {
		found := Counter{Property: p.Slug, Code: stored, Label: stored}
		for _, c := range counters {
			kind, begins := strings.CutPrefix(stored, name(c))
			if c.Property == p.Slug && name(c) != "" && begins && (kind != "") == strings.HasSuffix(c.Code, "-") {
				found = Counter{p.Slug, c.Code + kind, c.LegacyKey + kind, c.Label + kind}
				break
			}
		}
		list = append(list, Count{found, values[stored]})
	}
	slices.SortStableFunc(list, func(a, b Count) int { return cmp.Compare(a.Label, b.Label) })
	return list
}

// legacyExposure returns the counters under the keys that they had before codes.
func legacyExposure(list []Count) Exposure {
	exposure := Exposure{}
	for _, c := range list {
		if c.LegacyKey != "" {
			exposure[c.LegacyKey] = c.Value
		}
	}
	return exposure
}
