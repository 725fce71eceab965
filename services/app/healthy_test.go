package app

import (
	"testing"
	"time"

	"pestle/scenarios"
)

func TestServicesThatStartTogetherGetLonger(t *testing.T) {
	for want, services := range map[time.Duration][]scenarios.Service{
		110 * time.Second: {{}, {Store: true}},
		220 * time.Second: {{}, {}},
		280 * time.Second: {{}, {}, {}, {}},
	} {
		a := &App{spec: &scenarios.Application{Processes: services}}
		if got := a.healthyWithin(); got != want {
			t.Errorf("%d processes get %v, want %v", len(services), got, want)
		}
	}
}
