package stored

import (
	"cmp"
	"strings"

	"pestle/checker"
	"pestle/reports"
)

// verdictWithExposure is verdict.json up to release 0.9.0, whose properties also have their counters
// under English keys. Those of the first releases have no others.
type verdictWithExposure struct {
	reports.VerdictFile
	Properties []struct {
		checker.Property
		Exposure map[string]int64 `json:"exposure"`
	} `json:"properties"`
}

func (old verdictWithExposure) converted() reports.VerdictFile {
	v := old.VerdictFile
	for _, p := range old.Properties {
		if len(p.Counters) == 0 && len(p.Exposure) > 0 {
			p.Counters = map[string]int64{}
			for key, value := range p.Exposure {
				p.Counters[counterCode(p.Slug, key)] = value
			}
		}
		v.Properties = append(v.Properties, p.Property)
	}
	return v
}

// counterCode returns the code of the counter that had a key, or else the key.
func counterCode(property, key string) string {
	if kind, found := strings.CutPrefix(key, "acked messages in flight or stored during "); found {
		return "acked-during-" + kind
	}
	return cmp.Or(counterCodes[property][key], key)
}

// counterCodes has the code of each English key, by property.
var counterCodes = map[string]map[string]string{
	"no-data-corruption": {
		"messages checked":              "messages-checked",
		"messages without a checksum":   "messages-without-checksum",
		"messages of the least sizes":   "smallest-messages",
		"messages of the largest sizes": "largest-messages",
	},
	"no-phantom-messages": {
		"messages consumed": "messages-consumed",
	},
	"message-ordering": {
		"first deliveries compared":                                               "first-deliveries",
		"faults that separated an ordered pair":                                   "faults-between-ordered-messages",
		"messages that came back to their consumer after its connection was lost": "redeliveries-after-disconnect",
	},
	"no-data-loss": {
		"messages acked":                    "messages-acked",
		"messages seen still stored":        "messages-stored",
		"messages read back":                "messages-read-back",
		"acked messages passed over so far": "messages-passed-over",
		"channels proven drained":           "channels-proven-drained",
	},
	"producer-progress": {
		"quiet windows after a fault":            "quiet-windows",
		"windows with sends, over all producers": "windows-with-sends",
	},
	"consumer-progress": {
		"quiet windows after a fault":           "quiet-windows",
		"messages of a window consumed in time": "messages-in-time",
		"windows that a backlog outlasted":      "windows-with-backlog",
	},
	"delivery-guarantee": {
		"messages consumed":         "messages-consumed",
		"retries":                   "retries",
		"second positions of an id": "extra-copies",
		"duplicates consumed":       "duplicates",
		"duplicates explained":      "duplicates-explained",
	},
	"ack-finality": {
		"finishes proven durable": "durable-finishes",
		"finishes proven durable before their broker ended or another took over": "durable-finishes-before-failover",
	},
	"drain": {
		"channels drained": "channels-drained",
	},
	"flow-control": {
		"deliveries counted by their client": "deliveries-counted",
		"deliveries that filled the window":  "deliveries-at-limit",
		"deliveries after RDY had changed":   "deliveries-after-rdy-change",
	},
	"not-early": {
		"deferred deliveries judged":                     "deferred-deliveries",
		"deliveries after a delayed requeue judged":      "requeued-deliveries",
		"deliveries exempt for a wrong clock or a fault": "deliveries-exempt",
	},
	"position-consistency": {
		"positions known":           "positions-known",
		"positions seen once again": "positions-compared",
	},
	"ack-position-order": {
		"acks with one before them": "acks-compared",
	},
	"poll-monotonic": {
		"messages read in turn": "messages-read",
	},
	"commit-monotonic": {
		"positions committed":          "positions-committed",
		"consumers that went on there": "consumers-resumed",
	},
	"exclusive-delivery": {
		"partitions given to a consumer":  "partitions-assigned",
		"partitions given to another one": "partitions-reassigned",
	},
	"wrong-destination": {
		"messages whose partition was compared with their ack's": "partitions-compared",
	},
	"punctual": {
		"messages held back that came in time":      "delayed-in-time",
		"late ones exempt for a fault or a backlog": "late-exempt",
	},
	"attempts-truthful": {
		"first deliveries counted":      "first-deliveries",
		"later deliveries counted":      "redeliveries",
		"deliveries exempt for a fault": "deliveries-exempt",
	},
	"administration": {
		"pauses":                      "pauses",
		"channels emptied or deleted": "channels-discarded",
	},
	"refusals": {
		"sends refused":                       "sends-refused",
		"sends without an answer":             "sends-unanswered",
		"connections of consumers that ended": "consumer-disconnects",
	},
	"bounded-memory": {
		"quiet points compared with the first":  "memory-samples",
		"bytes more than at the first, at most": "max-growth-bytes",
		"entries in tables, at most":            "max-table-entries",
	},
	"bounded-storage": {
		"looks at the files of a broker":        "storage-samples",
		"bytes beyond what was needed, at most": "max-excess-bytes",
	},
	"comes-back": {
		"brokers ready again after a fault had ended them": "brokers-recovered",
	},
	"invariants": {
		"brokers measured from outside":              "brokers-measured",
		"clusters watched from inside":               "clusters-watched",
		"looks at what its neighbours were promised": "neighbour-checks",
	},
}
