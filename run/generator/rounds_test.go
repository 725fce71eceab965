package generator

import (
	"slices"
	"strings"
	"testing"

	"pestle/scenarios"
)

func TestEachRoundHasItsOwnTopics(t *testing.T) {
	for _, tc := range []struct {
		stopAt int64
		want   []string
	}{
		{roundLength + second, []string{"pub side-redrive"}},
		{roundLength + 2*roundSettles, []string{"pub side-redrive", "topic/delete side-redrive", "pub side-r2-redrive"}},
	} {
		w := &playback{commands: map[string]bool{}}
		r := NewRounds(Config{Kinds: []string{scenarios.SideRedrive}, MaxReady: MostReady, MaxRequest: largestRequest, MaxLevel: 3}, w)
		w.generator = r.Generator
		r.Start()
		w.After(tc.stopAt, func() { r.Stop(w.now + second) })
		for !r.Done() {
			next := w.timers[0]
			w.timers, w.now, w.generator = w.timers[1:], next.at, r.Generator
			next.do()
		}
		var got []string
		for _, request := range w.requests {
			path, query, _ := strings.Cut(request.Target[1:], "?topic=")
			if topic, _, _ := strings.Cut(query, "&"); strings.HasSuffix(topic, "redrive") && (path == "pub" || path == "topic/delete") {
				got = append(got, path+" "+topic)
			}
		}
		if got = slices.Compact(got); !slices.Equal(got, tc.want) {
			t.Errorf("until %d s, the requests are %q, want %q", tc.stopAt/second, got, tc.want)
		}
	}
}
