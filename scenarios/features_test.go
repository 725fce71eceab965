package scenarios

import (
	"slices"
	"strings"
	"testing"

	"pestle/internal/testsize"
)

// TestEachFeature checks that each feature, enabled alone, changes the plan of every seed,
// and that the plan's clients can be created.
func TestEachFeature(t *testing.T) {
	testsize.Large(t)
	var never []string
	for _, f := range features() {
		never = append(never, f.name+": 0%")
	}
	without := load(t, "everything.yaml", "features={"+strings.Join(never, ", ")+"}", "few={}")
	for _, f := range features() {
		with := load(t, "everything.yaml", "features={"+f.name+": 100%}", "few={}", "worlds=[docker]")
		for seed := uint64(1); seed <= testsize.Choose[uint64](2, 10); seed++ {
			p := expand(t, with, seed)
			if !slices.Equal(p.Features, []string{f.name}) {
				t.Fatalf("%s, seed %d: the plan has %v", f.name, seed, p.Features)
			}
			if back, err := ParsePlan(p.Canonical()); err != nil || back.Hash() != p.Hash() {
				t.Fatalf("%s, seed %d: read back: %v", f.name, seed, err)
			}
			for _, name := range p.Workload.processes() {
				config, err := p.Client(name)
				if err == nil {
					_, _, err = config.Resume(nil, nil)
				}
				if err != nil {
					t.Fatalf("%s, seed %d: %v", f.name, seed, err)
				}
			}
			if p.Features = nil; p.Hash() == expand(t, without, seed).Hash() {
				t.Errorf("%s, seed %d: changes nothing", f.name, seed)
			}
		}
	}
}

// TestFew checks the keys few.features and few.faults, which limit how many optional
// features and faults one seed gets. No seed exceeds them, every optional item appears in
// some seed, and unconditional faults appear in all.
func TestFew(t *testing.T) {
	s := load(t, "swarm.yaml", "few={features: 1..2, faults: 0..3}")
	had, most := map[string]bool{}, 0
	for seed := uint64(1); seed <= 200; seed++ {
		p := expand(t, s, seed)
		for _, f := range p.Features {
			had[f] = true
		}
		maybe := 0
		for _, i := range s.selectLines(seed) {
			if s.faults[i].chance < 1000 && !s.faults[i].last {
				maybe++
			}
		}
		counted := slices.DeleteFunc(p.Features, func(name string) bool {
			return slices.ContainsFunc(features(), func(f feature) bool { return f.name == name && f.uncounted })
		})
		if len(counted) > 2 || maybe > 3 || !slices.Contains(s.selectLines(seed), 0) {
			t.Fatalf("seed %d has %v and %d lines that are left to chance", seed, p.Features, maybe)
		}
		most = max(most, maybe)
	}
	given := 0
	for _, f := range features() {
		if s.hasKey("features." + f.name) {
			given++
		}
	}
	if len(had) != given || given < 20 || most != 3 {
		t.Errorf("200 seeds have %v, and at most %d lines", had, most)
	}
}

// TestALogHoldsTheLargestMessages checks that the in-memory log fits the largest messages,
// so that a follower that misses one needs no snapshot.
func TestALogHoldsTheLargestMessages(t *testing.T) {
	s := load(t, "everything.yaml", "features={large-messages: 100%, small-files: 100%}", "few={}")
	for seed := uint64(1); seed <= 10; seed++ {
		if p := expand(t, s, seed); p.Target.Knobs.Log < minLoggedMessages*int64(p.Workload.Producers[0].MaxSize) {
			t.Errorf("seed %d: %d bytes, and messages of up to %d", seed, p.Target.Knobs.Log, p.Workload.Producers[0].MaxSize)
		}
	}
}

// TestLast checks that a fault with "when: last" starts after all timed faults have ended,
// and that the chaos phase is extended to cover it and the recovery from it.
func TestLast(t *testing.T) {
	p := expand(t, load(t, "everything.yaml", "few={faults: 0}", "features.runbooks=0%"), 5)
	last := p.Faults[len(p.Faults)-1]
	for _, f := range p.Faults {
		if f.Anchor.At < last.Anchor.At && f.Anchor.At+f.For > last.Anchor.At || last.For < 5*second || last.Anchor.At+f.For > p.Phases.Chaos {
			t.Errorf("%s of %s at %s for %s, in a chaos of %s", f.Kind, f.Target, seconds(f.Anchor.At), seconds(f.For), seconds(p.Phases.Chaos))
		}
	}
}

// Admin operations name only channels that exist, even after a channel was renamed to make
// it ephemeral.
func TestAdminOperationsNameExistingChannels(t *testing.T) {
	s := load(t, "everything.yaml", "features={operators: 100%, ephemeral: 100%}", "few={}")
	for seed := uint64(1); seed <= 50; seed++ {
		w := expand(t, s, seed).Workload
		known := append(w.channels(), "", EveryChannel)
		for i := range w.Deeds {
			for d := &w.Deeds[i]; d != nil; d = d.Then {
				if !slices.Contains(known, d.Channel) {
					t.Fatalf("seed %d: there is no channel %s", seed, d.Channel)
				}
			}
		}
	}
}

// A producer without heartbeats does not notice a dead broker. So a plan must never also
// give it a long send timeout (the scenario feature "patience").
func TestNoHeartbeatsExcludesPatience(t *testing.T) {
	s := load(t, "everything.yaml", "features={no-heartbeats: 100%, patience: 100%}", "few={features: 2}")
	for seed := uint64(1); seed <= 10; seed++ {
		if w := expand(t, s, seed).Workload; !w.Producers[0].Mute || w.Timeout != second {
			t.Errorf("seed %d: they wait for %d ns", seed, w.Timeout)
		}
	}
}
