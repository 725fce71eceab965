package scenarios

import (
	"strings"
	"testing"
)

func TestDrawnFullDisksAreValidAndHaveEveryShape(t *testing.T) {
	scenario := load(t, "hunt-full-disks.yaml")
	var all strings.Builder
	for seed := uint64(1); seed <= 50; seed++ {
		p, err := ParsePlan(expand(t, scenario, seed).Canonical())
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		all.WriteString(p.Simulation.FullDisks.String())
	}
	for _, want := range []string{FreeByConsuming, FreeByEmptying, FreeByDeleting, "dead letters", "a restart", DownBeforeLoad, DownWithLoad, DownWhenFull} {
		if !strings.Contains(all.String(), want) {
			t.Errorf("no seed has %q", want)
		}
	}
}

func TestInvalidFullDisks(t *testing.T) {
	for want, spoil := range map[string]func(*Plan){
		"peer_streams": func(p *Plan) { p.Simulation.PeerStreams = false },
		"file_size":    func(p *Plan) { p.Target.Knobs.FileSize = minFilledFile / 2 },
		"free":         func(p *Plan) { p.Simulation.FullDisks.Free = "wait" },
		"down":         func(p *Plan) { p.Simulation.FullDisks.Down = "always" },
		"spare":        func(p *Plan) { p.Simulation.FullDisks.Spare = 1 },
		"size":         func(p *Plan) { p.Simulation.FullDisks.Size = p.Target.Knobs.FileSize },
	} {
		p := expand(t, load(t, "hunt-full-disks.yaml"), 1)
		spoil(&p)
		if _, err := ParsePlan(p.Canonical()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}
