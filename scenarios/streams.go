//det:ring0

package scenarios

// streamOf returns the name of the PRNG stream from which a scenario key's range is drawn.
//
// Changing a stream's name would change the plans of existing seeds. The names are
// therefore listed separately from the keys, so that renaming a key changes no plan. The
// same holds for feature.stream.
func streamOf(path string) string {
	stream, ok := keyStreams[path]
	if !ok {
		panic("scenarios: no random stream for the key " + path)
	}
	return stream
}

//det:table never written
var keyStreams = map[string]string{
	"target.knobs.file_size":            "file_size",
	"target.knobs.cache":                "cache",
	"target.knobs.log":                  "log",
	"network.latency":                   "latency",
	"network.spread":                    "spread",
	"network.asymmetry":                 "asymmetry",
	"network.slower_by":                 "slower_by",
	"workload.producers.rate":           "rate",
	"workload.producers.pending":        "pending",
	"workload.keys":                     "message_keys",
	"workload.send.timeout":             "timeout",
	"workload.send.tries":               "tries",
	"workload.send.backoff":             "backoff",
	"workload.defer.share":              "share",
	"workload.channels[].in_flight":     "in_flight",
	"workload.channels[].work":          "work",
	"workload.channels[].requeue":       "requeue",
	"workload.channels[].requeue_delay": "requeue_delay",
	"workload.channels[].forget":        "forget",
	"workload.msg_timeout":              "msg_timeout",
	"workload.values.keys":              "keys",
	"workload.values.rate":              "rate",
	"workload.values.deletes":           "deletes",
}
