package nats

import (
	"slices"
	"testing"

	"github.com/nats-io/nats.go"

	"pestle/systems"
)

// A new cluster that has a route to a spare server waits for that server, and never elects
// a leader.
func TestOnlySpareServersDialSpareServers(t *testing.T) {
	first := systems.Node{Endpoints: systems.Endpoints{Peer: "a:1"}}
	spare := systems.Node{Endpoints: systems.Endpoints{Peer: "b:1"}, Spare: true}
	at := systems.Site{Nodes: []systems.Node{first, spare}}
	if got := routes(first, at); !slices.Equal(got, []string{"nats://a:1"}) {
		t.Errorf("an initial server dials %v", got)
	}
	if got := routes(spare, at); len(got) != 2 {
		t.Errorf("a spare server dials %v", got)
	}
}

func TestPositionOfACopiedMessage(t *testing.T) {
	for header, want := range map[string]string{
		"": "0/3", "orders-source 12": "0/12", "orders-source 12 > > orders": "0/12", "orders-source many": "0/3",
	} {
		if got := positionIn(nats.Header{"Nats-Stream-Source": {header}}, 3); got != want {
			t.Errorf("with the header %q the position is %s, want %s", header, got, want)
		}
	}
}
