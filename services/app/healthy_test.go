package app

import (
	"testing"
	"time"

	"pestle/services"
)

func TestServicesThatStartTogetherGetLonger(t *testing.T) {
	for want, programs := range map[time.Duration][]services.Service{
		110 * time.Second: {{}, {Store: true}},
		220 * time.Second: {{}, {}},
		280 * time.Second: {{}, {}, {}, {}},
	} {
		a := &App{spec: &services.Application{Processes: programs}}
		if got := a.healthyWithin(); got != want {
			t.Errorf("%d processes get %v, want %v", len(programs), got, want)
		}
	}
}
