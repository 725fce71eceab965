package scenarios

import (
	"maps"
	"testing"
)

// missingPairs returns the pairs of listed values that none of some consecutive seeds draws.
func missingPairs(s Scenario, first, count uint64) map[[4]string]bool {
	missing := map[[4]string]bool{}
	for a, valuesOfA := range s.settings {
		for b, valuesOfB := range s.settings {
			for _, x := range valuesOfA {
				for _, y := range valuesOfB {
					if a < b {
						missing[[4]string{a, x, b, y}] = true
					}
				}
			}
		}
	}
	for seed := first; seed < first+count; seed++ {
		drawn := s.drawSettings(seed).Target.Settings
		maps.DeleteFunc(missing, func(p [4]string, _ bool) bool { return drawn[p[0]] == p[1] && drawn[p[2]] == p[3] })
	}
	return missing
}

func TestEachRoundOfSeedsCoversAllPairsOfSettings(t *testing.T) {
	for name, seeds := range map[string]uint64{"nats": 10, "nats-alone": 8, "kafka": 18, "kafka-alone": 17, "rabbitmq-classic": 6} {
		s := load(t, "targets/"+name+".yaml")
		for round := range uint64(2) {
			if missing := missingPairs(s, 1+round*seeds, seeds); len(missing) > 0 {
				t.Errorf("%s: round %d lacks %v", name, round, missing)
			}
		}
	}
}

func TestPairsAreCoveredOnAReleaseThatLacksSomeValues(t *testing.T) {
	s := load(t, "targets/nats-alone.yaml", "target.version=2.8.4")
	_, widths := s.settingColumns()
	if missing := missingPairs(s, 1, uint64(len(coverPairs(widths)))); len(missing) > 0 {
		t.Errorf("the first round lacks %v", missing)
	}
}

func TestOverridingOneSettingKeepsTheOthers(t *testing.T) {
	free, fixed := load(t, "targets/nats-alone.yaml"), load(t, "targets/nats-alone.yaml", "target.settings.encryption=none")
	for seed := range uint64(12) {
		want := expand(t, free, seed).Target.Settings
		want["encryption"] = "none"
		if got := expand(t, fixed, seed).Target.Settings; !maps.Equal(got, want) {
			t.Errorf("seed %d has %v, want %v", seed, got, want)
		}
	}
}

func TestPairwiseDrawWithFewerThanTwoLists(t *testing.T) {
	for values, want := range map[string]int{"aes": 1, "[none, chacha, aes]": 3} {
		s := mustParse(t, "target: {kind: nats, draw: pairwise, settings: {encryption: "+values+"}}")
		drawn := map[string]bool{}
		for seed := range uint64(3) {
			drawn[expand(t, s, seed+1).Target.Settings["encryption"]] = true
		}
		if len(drawn) != want {
			t.Errorf("seeds 1 to 3 draw %v from %s", drawn, values)
		}
	}
}
