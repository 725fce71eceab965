package server

import (
	"fmt"
	"runtime"
	"testing"

	"pestle/broker/step"
)

// Rendering the statistics of ten times as many topics, channels or clients takes at most
// 15 times as many allocations, and /metrics allocates only a few objects for each sample.
func TestStatisticsRenderWithLinearAllocations(t *testing.T) {
	const n = 100
	for name, size := range map[string]func(n int) [3]int{
		"topics":   func(n int) [3]int { return [3]int{n, 1, 1} },
		"channels": func(n int) [3]int { return [3]int{1, n, 1} },
		"clients":  func(n int) [3]int { return [3]int{1, 1, n} },
	} {
		t.Run(name, func(t *testing.T) {
			small, large := withFakeCore(t, manyStats(size(n))), withFakeCore(t, manyStats(size(10*n)))
			for _, path := range []string{"/stats", "/stats?format=json", "/metrics", "/ping"} {
				a, b := objectsFor(t, small, path), objectsFor(t, large, path)
				// A topic with one channel has a dozen samples or more.
				if b > 15*a+n || b > 100*10*n {
					t.Errorf("%s allocates %d objects for %d, and %d for %d", path, a, n, b, 10*n)
				}
			}
		})
	}
}

// manyStats returns statistics with the given numbers of topics, channels of each topic, and
// clients of each channel.
func manyStats(size [3]int) step.Reply {
	st := &step.Stats{Health: healthy}
	for i := range size[0] {
		topic := step.TopicStats{Name: fmt.Sprint("t", i), Leads: true}
		for j := range size[1] {
			topic.Channels = append(topic.Channels, step.ChannelStats{Name: fmt.Sprint("c", j), Clients: make([]step.ClientStats, size[2])})
		}
		st.Topics = append(st.Topics, topic)
	}
	return step.Reply{Stats: st}
}

// objectsFor returns the fewest objects that the process allocated during one of three
// requests.
func objectsFor(t *testing.T, f *fakeCore, path string) uint64 {
	least := ^uint64(0)
	for range 3 {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		if code, body := f.call("GET", path); code != 200 {
			t.Fatalf("%s: %d %s", path, code, body)
		}
		runtime.ReadMemStats(&after)
		least = min(least, after.Mallocs-before.Mallocs)
	}
	return least
}
