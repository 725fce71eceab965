package inforce

import (
	"fmt"
	"strings"
	"testing"

	"pestle/internal/setup"
	"pestle/systems"
	"pestle/systems/target"
)

var two = []systems.Node{{Name: "broker-1"}, {Name: "broker-2"}}

func TestEachSettingHasItsOriginAndTheBrokersThatDiffer(t *testing.T) {
	wanted := target.Properties{target.Flagged("maxmemory", "maxmemory", ""), target.Chosen("appendonly", "yes")}
	answer := func(appendonly string) target.Properties {
		return append(target.Properties{systems.Reported("appendonly", appendonly), systems.Reported("maxmemory", "9")}, systems.Unread("denied", "save")...)
	}
	settings, err := combine(target.Target{Kind: "redis"}, wanted, two, []target.Properties{answer("yes"), answer("no")})
	var rows []string
	for _, s := range settings {
		rows = append(rows, fmt.Sprintf("%s=%s %s%s %v %t", s.Name, s.Value, s.Origin, s.Unknown, s.Brokers, s.Matters))
	}
	const want = "appendonly=yes pestle [broker-1] true; appendonly=no broker [broker-2] true; maxmemory=9 scenario [] false; save= denied [] false"
	if got := strings.Join(rows, "; "); err != nil || got != want {
		t.Errorf("got %s, %v", got, err)
	}
}

func TestAValueThatIsNotInForceIsASetupError(t *testing.T) {
	for origin, isError := range map[target.Origin]bool{target.FromScenario: true, target.FromTopic: true, target.FromBroker: false, target.FromPestle: false} {
		wanted := target.Properties{{Name: "min.insync.replicas", Value: "3", Origin: origin}}
		answers := []target.Properties{{systems.Reported("min.insync.replicas", "3")}, {systems.Reported("min.insync.replicas", "2")}}
		_, err := combine(target.Target{Kind: "kafka"}, wanted, two, answers)
		if _, marked := setup.Parse(fmt.Sprint(err)); marked != isError {
			t.Errorf("%s: got %v", origin, err)
		}
		if err := checkWanted(wanted, systems.Unread("denied", "min.insync.replicas")); err != nil {
			t.Errorf("%s: an unknown value gives %v", origin, err)
		}
	}
}
