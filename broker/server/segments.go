package server

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"pestle/broker/step"
)

// segmentTimes holds a latency histogram for each stage (segment) of a publish. The core
// measures the replication and journal stages. The server measures the first and the last
// stage, for every input block and every socket write regardless of content. On a node that
// serves producers, those are publishes and their responses.
type segmentTimes struct {
	vec    *prometheus.HistogramVec
	decode prometheus.Observer // time from the socket read until the core has processed the input
	reply  prometheus.Observer // time from the core's output until the socket write
	core   [step.SegmentCount]prometheus.Observer
}

// segmentBuckets are the histogram bucket bounds, in seconds.
var segmentBuckets = []float64{
	10e-6, 20e-6, 50e-6, 100e-6, 200e-6, 300e-6, 500e-6, 700e-6,
	1e-3, 1.5e-3, 2e-3, 3e-3, 5e-3, 10e-3, 20e-3, 50e-3, 100e-3, 200e-3, 500e-3, 1,
}

func newSegmentTimes() *segmentTimes {
	vec := prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Name: "pestle_publish_segment_seconds", Buckets: segmentBuckets,
		Help: "Latency of each stage of a publish. Every node measures decode and reply. The leader measures append, network, follower and commit, sampling one publish at a time in each group.",
	}, []string{"segment"})
	t := &segmentTimes{vec: vec, decode: vec.WithLabelValues("decode"), reply: vec.WithLabelValues("reply")}
	for s := range step.SegmentCount {
		t.core[s] = vec.WithLabelValues(s.String())
	}
	return t
}

// observeSpans records the stage latencies that the core measured.
func (t *segmentTimes) observeSpans(list []step.Span) {
	for _, s := range list {
		t.core[s.Segment].Observe(time.Duration(s.NS).Seconds())
	}
}
