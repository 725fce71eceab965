package bench

import (
	"context"
	"math"
	"time"

	dto "github.com/prometheus/client_model/go"
)

const segmentMetric = "pestle_publish_segment_seconds"

// budgets lists the stages of a publish in order, with the latency budget of each in a
// three-node cluster. Commit and reply share one budget.
var budgets = []struct {
	name   string
	budget time.Duration
}{
	{"decode", 50 * time.Microsecond},
	{"append", time.Millisecond},
	{"network", 100 * time.Microsecond},
	{"follower", time.Millisecond},
	{"commit", 100 * time.Microsecond},
	{"reply", 100 * time.Microsecond},
}

// Segment is the latency of one stage of a publish, as measured by the broker.
type Segment struct {
	Name   string        `json:"name"`
	Budget time.Duration `json:"budget"`
	Count  uint64        `json:"count"`
	Mean   time.Duration `json:"mean"`
	P50    time.Duration `json:"p50"` // interpolated within a histogram bucket
	P99    time.Duration `json:"p99"`
}

// histogram is a cumulative histogram: counts[i] is the number of values up to bounds[i].
type histogram struct {
	bounds []float64 // seconds, ascending
	counts []uint64
	count  uint64
	sum    float64 // seconds
}

// segmentsOf reads a broker's latency histograms, keyed by the stage of a publish.
func segmentsOf(ctx context.Context, b Broker) (map[string]histogram, error) {
	families, err := plain.metricsOf(ctx, b, segmentMetric)
	if err != nil {
		return nil, err
	}
	out := map[string]histogram{}
	for _, m := range families[segmentMetric].GetMetric() {
		out[m.GetLabel()[0].GetValue()] = histogramOf(m.GetHistogram())
	}
	return out, nil
}

func histogramOf(h *dto.Histogram) histogram {
	out := histogram{count: h.GetSampleCount(), sum: h.GetSampleSum()}
	for _, b := range h.GetBucket() {
		out.bounds = append(out.bounds, b.GetUpperBound())
		out.counts = append(out.counts, b.GetCumulativeCount())
	}
	return out
}

// add adds to h the values recorded between two snapshots of a histogram.
func (h *histogram) add(now, before histogram) {
	if h.bounds == nil {
		h.bounds, h.counts = now.bounds, make([]uint64, len(now.counts))
	}
	for i := range h.counts {
		h.counts[i] += now.counts[i] - before.counts[i]
	}
	h.count += now.count - before.count
	h.sum += now.sum - before.sum
}

func (h *histogram) mean() time.Duration {
	return time.Duration(h.sum / float64(max(1, h.count)) * float64(time.Second))
}

// quantile estimates quantile q, assuming that values are evenly spread within each bucket.
// Values above the last finite bound count as that bound.
func (h *histogram) quantile(q float64) time.Duration {
	if h.count == 0 {
		return 0
	}
	rank, below, from := q*float64(h.count), 0.0, 0.0
	for i, bound := range h.bounds {
		if upTo := float64(h.counts[i]); upTo >= rank && !math.IsInf(bound, 1) {
			from += (rank - below) / max(1, upTo-below) * (bound - from)
			break
		}
		if !math.IsInf(bound, 1) {
			below, from = float64(h.counts[i]), bound
		}
	}
	return time.Duration(from * float64(time.Second))
}

// describe summarizes the latency of each stage of a publish, in order, with the stage's
// latency budget.
func describe(segments map[string]*histogram) []Segment {
	var out []Segment
	for _, s := range budgets {
		h := segments[s.name]
		if h == nil || h.count == 0 {
			continue
		}
		out = append(out, Segment{Name: s.name, Budget: s.budget, Count: h.count, Mean: h.mean(), P50: h.quantile(0.5), P99: h.quantile(0.99)})
	}
	return out
}
