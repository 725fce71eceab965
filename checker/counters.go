package checker

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// counts holds the coverage counters of one property, keyed by Counter.Code.
type counts map[string]int64

// Counter describes one coverage counter, which measures how much evidence a property saw.
// Only Label and Singular may change from one release to the next.
//
// A Code that ends with a hyphen stands for one counter per fault kind. The name of the
// kind completes its Code, LegacyKey, Label and Singular.
type Counter struct {
	Property  string // Slug of the property that the counter belongs to.
	Code      string // key in Property.Counters; unique within the property
	LegacyKey string // key in Property.Exposure, the older format; empty for counters added since
	Label     string // Human-readable text, printed after the number.
	Singular  string // Replaces Label if the number is 1.
}

// InBytes reports whether the counter's value is a size in bytes.
func (c Counter) InBytes() bool { return strings.HasSuffix(c.Code, "-bytes") }

// Counters returns every coverage counter, in the order of the catalog. Within a property,
// the most informative counter comes first.
func Counters() []Counter {
	return append([]Counter{
		{NoDataCorruption, "messages-checked", "messages checked", "messages checked", "message checked"},
		{NoDataCorruption, "messages-without-checksum", "messages without a checksum", "messages without a checksum", "message without a checksum"},
		{NoDataCorruption, "smallest-messages", "messages of the least sizes", "near the minimum size", "near the minimum size"},
		{NoDataCorruption, "largest-messages", "messages of the largest sizes", "near the maximum size", "near the maximum size"},
		{NoPhantomMessages, "messages-consumed", "messages consumed", "messages consumed", "message consumed"},
		{MessageOrdering, "first-deliveries", "first deliveries compared", "first deliveries checked", "first delivery checked"},
		{MessageOrdering, "faults-between-ordered-messages", "faults that separated an ordered pair", "faults between ordered messages", "fault between ordered messages"},
		{MessageOrdering, "redeliveries-after-disconnect", "messages that came back to their consumer after its connection was lost", "redeliveries after a disconnect", "redelivery after a disconnect"},
		{NoDataLoss, "messages-acked", "messages acked", "messages acked", "message acked"},
		{NoDataLoss, "messages-expired-unread", "", "messages expired before a channel finished them", "message expired before a channel finished it"},
		{NoDataLoss, "channels-proven-drained", "channels proven drained", "channels fully drained", "channel fully drained"},
		{NoDataLoss, "messages-stored", "messages seen still stored", "messages still stored", "message still stored"},
		{NoDataLoss, "messages-read-back", "messages read back", "messages read back", "message read back"},
		{NoDataLoss, "messages-expired", "", "messages expired after they were consumed", "message expired after it was consumed"},
		{NoDataLoss, "acked-during-", "acked messages in flight or stored during ", "acked messages at risk during ", "acked message at risk during "},
		{NoDataLoss, "messages-passed-over", "acked messages passed over so far", "undelivered messages overtaken by later ones", "undelivered message overtaken by later ones"},
		{ProducerProgress, "quiet-windows", "quiet windows after a fault", "quiet windows after a fault", "quiet window after a fault"},
		{ProducerProgress, "windows-with-sends", "windows with sends, over all producers", "producer recoveries checked", "producer recovery checked"},
		{ConsumerProgress, "quiet-windows", "quiet windows after a fault", "quiet windows after a fault", "quiet window after a fault"},
		{ConsumerProgress, "messages-in-time", "messages of a window consumed in time", "messages delivered in time", "message delivered in time"},
		{ConsumerProgress, "windows-with-backlog", "windows that a backlog outlasted", "windows that ended with a backlog", "window that ended with a backlog"},
		{DeliveryGuarantee, "messages-consumed", "messages consumed", "messages consumed", "message consumed"},
		{DeliveryGuarantee, "duplicates", "duplicates consumed", "duplicates", "duplicate"},
		{DeliveryGuarantee, "duplicates-explained", "duplicates explained", "with a known cause", "with a known cause"},
		{DeliveryGuarantee, "retries", "retries", "send retries", "send retry"},
		{DeliveryGuarantee, "extra-copies", "second positions of an id", "extra copies stored by retries", "extra copy stored by retries"},
		{DeliveryGuarantee, "deliveries-at-risk", "", "deliveries after a fault or a retry", "delivery after a fault or a retry"},
		{AckFinality, "durable-finishes", "finishes proven durable", "finishes proven durable", "finish proven durable"},
		{AckFinality, "durable-finishes-before-failover", "finishes proven durable before their broker ended or another took over", "before a broker exit or failover", "before a broker exit or failover"},
		{Drain, "channels-drained", "channels drained", "channels drained", "channel drained"},
		{FlowControl, "deliveries-counted", "deliveries counted by their client", "deliveries checked", "delivery checked"},
		{FlowControl, "deliveries-at-limit", "deliveries that filled the window", "at the RDY limit", "at the RDY limit"},
		{FlowControl, "deliveries-after-rdy-change", "deliveries after RDY had changed", "after a RDY change", "after a RDY change"},
		{NotEarly, "deferred-deliveries", "deferred deliveries judged", "deferred deliveries checked", "deferred delivery checked"},
		{NotEarly, "requeued-deliveries", "deliveries after a delayed requeue judged", "delayed requeues checked", "delayed requeue checked"},
		{NotEarly, "deliveries-exempt", "deliveries exempt for a wrong clock or a fault", "deliveries exempt because of a fault", "delivery exempt because of a fault"},
		{PositionConsistency, "positions-known", "positions known", "positions recorded", "position recorded"},
		{PositionConsistency, "positions-compared", "positions seen once again", "repeated reads compared", "repeated read compared"},
		{AckPositionOrder, "acks-compared", "acks with one before them", "acks compared with an earlier ack", "ack compared with an earlier ack"},
		{PollMonotonic, "messages-read", "messages read in turn", "messages read from a partition", "message read from a partition"},
		{CommitMonotonic, "positions-committed", "positions committed", "offset commits", "offset commit"},
		{CommitMonotonic, "consumers-resumed", "consumers that went on there", "resumes from a committed offset", "resume from a committed offset"},
		{ExclusiveDelivery, "partitions-assigned", "partitions given to a consumer", "partition assignments", "partition assignment"},
		{ExclusiveDelivery, "partitions-reassigned", "partitions given to another one", "reassignments to another consumer", "reassignment to another consumer"},
		{WrongDestination, "partitions-compared", "messages whose partition was compared with their ack's", "messages checked against the acked partition", "message checked against the acked partition"},
		{Punctual, "delayed-in-time", "messages held back that came in time", "delayed messages delivered on time", "delayed message delivered on time"},
		{Punctual, "late-exempt", "late ones exempt for a fault or a backlog", "late because of a fault or backlog", "late because of a fault or backlog"},
		{AttemptsTruthful, "first-deliveries", "first deliveries counted", "first deliveries checked", "first delivery checked"},
		{AttemptsTruthful, "redeliveries", "later deliveries counted", "redeliveries checked", "redelivery checked"},
		{AttemptsTruthful, "deliveries-exempt", "deliveries exempt for a fault", "deliveries exempt because of a fault", "delivery exempt because of a fault"},
		{Administration, "pauses", "pauses", "topic or channel pauses", "topic or channel pause"},
		{Administration, "channels-discarded", "channels emptied or deleted", "channels emptied or deleted", "channel emptied or deleted"},
		{Refusals, "sends-refused", "sends refused", "sends refused", "send refused"},
		{Refusals, "sends-unanswered", "sends without an answer", "sends unanswered", "send unanswered"},
		{Refusals, "consumer-disconnects", "connections of consumers that ended", "consumer disconnects", "consumer disconnect"},
		{BoundedMemory, "max-growth-bytes", "bytes more than at the first, at most", "peak memory growth", "peak memory growth"},
		{BoundedMemory, "memory-samples", "quiet points compared with the first", "memory samples", "memory sample"},
		{BoundedMemory, "max-table-entries", "entries in tables, at most", "table entries at the peak", "table entry at the peak"},
		{BoundedStorage, "max-excess-bytes", "bytes beyond what was needed, at most", "peak excess disk usage", "peak excess disk usage"},
		{BoundedStorage, "storage-samples", "looks at the files of a broker", "disk usage samples", "disk usage sample"},
		{ComesBack, "brokers-recovered", "brokers ready again after a fault had ended them", "broker recoveries after a fault", "broker recovery after a fault"},
		{Invariants, "brokers-measured", "brokers measured from outside", "brokers checked for leaked descriptors and disk space", "broker checked for leaked descriptors and disk space"},
		{Invariants, "clusters-watched", "clusters watched from inside", "clusters checked internally", "cluster checked internally"},
		{Invariants, "neighbour-checks", "looks at what its neighbours were promised", "checks by background clients", "check by background clients"},
	}, slices.Concat(sideCounters(), directoryCounters(), adminCounters())...)
}

// Count is the value of one counter in one run.
type Count struct {
	Counter
	Value int64
}

// Counts returns the property's coverage counters, in the order of Counters. It also works
// on verdicts of older releases, which have only the Exposure field. A counter that
// Counters does not list has its stored name as code and label.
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
	rank := map[string]int{} // index in counters, by code
	for _, stored := range slices.Sorted(maps.Keys(values)) {
		found := Counter{Property: p.Slug, Code: stored, Label: stored, Singular: stored}
		rank[stored] = len(counters)
		for i, c := range counters {
			kind, begins := strings.CutPrefix(stored, name(c))
			if c.Property == p.Slug && name(c) != "" && begins && (kind != "") == strings.HasSuffix(c.Code, "-") {
				found = Counter{p.Slug, c.Code + kind, c.LegacyKey + kind, c.Label + kind, c.Singular + kind}
				rank[found.Code] = i
				break
			}
		}
		list = append(list, Count{found, values[stored]})
	}
	slices.SortStableFunc(list, func(a, b Count) int { return cmp.Compare(rank[a.Code], rank[b.Code]) })
	return list
}

// legacyExposure returns the counters in the older format, keyed by LegacyKey.
func legacyExposure(list []Count) Exposure {
	exposure := Exposure{}
	for _, c := range list {
		if c.LegacyKey != "" {
			exposure[c.LegacyKey] = c.Value
		}
	}
	return exposure
}
