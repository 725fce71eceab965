package client_test

import (
	"testing"

	"pestle/broker/internal/client"
	"pestle/broker/state"
	"pestle/broker/step"
	"pestle/internal/footprint"
)

func TestFootprintFindsWhatRemains(t *testing.T) {
	for want, c := range map[string]*client.Clients{
		"":                             {Conns: map[step.ConnID]*client.Conn{}, Shared: &state.Shared{Meta: &state.Metadata{Changed: state.Change{Topic: &state.Topic{}}}}},
		"Clients.Conns":                {Conns: map[step.ConnID]*client.Conn{1: nil}},
		"Clients.Shared.Meta.Topics[]": {Shared: &state.Shared{Meta: &state.Metadata{Topics: []*state.Topic{{}}}}},
	} {
		if got := footprint.Remains(c); got != want {
			t.Errorf("found %q, want %q", got, want)
		}
	}
}
