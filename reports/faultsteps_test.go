package reports

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"pestle/checker"
	"pestle/history"
)

func TestStoryOfALossShowsLaterFaults(t *testing.T) {
	fault := func(at int, kind, target string) history.Event {
		return history.Event{T: int64(at) * second, Ev: history.Fault, What: kind, Edge: history.EdgeEffective, Target: target, Ref: at}
	}
	events := []history.Event{
		fault(1, "wipe", "broker-3"),
		{T: 2 * second, Ev: history.Fault, What: "wipe", Edge: history.EdgeEnded, Target: "broker-3", Ref: 1},
		{T: 5 * second, Src: "producer-1", Ev: history.Ack, ID: "producer-1-7"},
		fault(6, "stop", "broker-3"),
		fault(10, "kill", "consumer-a-1"),
		fault(11, "latency", "broker-1"),
		fault(12, "power-loss", "broker-1"),
		fault(20, "power-loss", "broker-2"),
		fault(30, "bit-rot", "broker-2"),
		fault(50, "power-loss", "broker-3"),
	}
	for slug, want := range map[string][]string{
		checker.NoDataLoss: {"stop of broker-3", "power loss of broker-1", "bit rot of broker-2"},
		checker.NotEarly:   {"stop of broker-3"},
	} {
		s, _ := NewStory(Run{}, checker.Verdict{Properties: []checker.Property{
			{Slug: slug, Violations: []checker.Violation{{ID: "producer-1-7", T: 40 * second}}},
		}}, events)
		var got []string
		for _, step := range s.Steps {
			if step.Code != StepFaultBegan {
				continue
			}
			name, _, _ := strings.Cut(step.Text, ":")
			got = append(got, name)
			if strings.Contains(step.Text, "(1 more of this kind") != (name == "power loss of broker-1") {
				t.Errorf("%s: wrong count in %q", slug, step.Text)
			}
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", slug, diff)
		}
	}
}
