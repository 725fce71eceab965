package bench

import (
	"context"
	"math"
	"time"
)

const syncMetric = "pestle_journal_sync_seconds"

// LongestSync is the longest sync of one broker's journal in a round. The broker counts its syncs in
// buckets, so the time is known only as a range. Both ends are 0 if there was no sync.
type LongestSync struct {
	Broker string        `json:"broker"`  // its TCP address
	Leads  bool          `json:"leads"`   // the broker leads the topic's group
	Above  time.Duration `json:"above"`   // the sync took longer than this
	AtMost time.Duration `json:"at_most"` // 0 if it exceeded the last bucket
}

// syncsOf reads each broker's histogram of sync times.
func syncsOf(ctx context.Context, brokers []Broker) (list []histogram, err error) {
	for _, b := range brokers {
		families, err := plain.metricsOf(ctx, b, syncMetric)
		if err != nil {
			return nil, err
		}
		list = append(list, histogramOf(families[syncMetric].GetMetric()[0].GetHistogram()))
	}
	return list, nil
}

// longestSyncs returns the longest sync of each broker since an earlier result of syncsOf.
func (p *publishing) longestSyncs(ctx context.Context, before []histogram) (list []LongestSync, err error) {
	after, err := syncsOf(ctx, p.brokers)
	for i := range after {
		var during histogram
		during.add(after[i], before[i])
		above, atMost := during.highestBucket()
		list = append(list, LongestSync{Broker: p.brokers[i].TCP, Leads: p.brokers[i].TCP == p.leader.TCP, Above: above, AtMost: atMost})
	}
	return list, err
}

// highestBucket returns the bounds of the bucket that has the largest value. The upper one is 0 if that
// bucket has none.
func (h *histogram) highestBucket() (above, atMost time.Duration) {
	if h.count == 0 {
		return 0, 0
	}
	for i, bound := range h.bounds {
		if math.IsInf(bound, 1) {
			break
		}
		upper := time.Duration(math.Round(bound * float64(time.Second)))
		if h.counts[i] == h.count {
			return above, upper
		}
		above = upper
	}
	return above, 0
}
