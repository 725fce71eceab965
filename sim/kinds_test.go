package sim_test

import (
	"fmt"
	"slices"
	"testing"

	"pestle/checker"
	"pestle/faults"
	"pestle/internal/testsize"
	"pestle/scenarios"
	"pestle/sim"
)

const (
	millisecond = int64(1_000_000)
	second      = 1000 * millisecond
)

// example returns a fault of kind k that is severe enough to take effect.
func example(k faults.Kind) faults.Fault {
	f := faults.Fault{Kind: k, Target: "broker-1", For: 600 * millisecond}
	switch k {
	case faults.DiskSlow:
		f.Factor = 50
	case faults.DiskReadError, faults.Loss, faults.MisdirectedWrite, faults.LostWrite:
		f.Rate = 300
	case faults.DiskWriteShort, faults.FsyncError:
		f.Count = 1
	case faults.BitRot:
		f.Count = 5
	case faults.Partition:
		f.Shape = faults.Isolate
	case faults.Cut:
		f.Peer = "producer-1"
	case faults.Clog:
		f.Peer, f.BytesPerSecond = "producer-1", 2000
	case faults.Reorder:
		f.Rate, f.Delay = 300, 100*millisecond
	case faults.Duplicate, faults.Corrupt:
		f.Rate = 300
	case faults.CPUSlow:
		f.Factor = 100
	case faults.Latency:
		f.Delay, f.Jitter = 100*millisecond, 100*millisecond
	case faults.Reset, faults.Add, faults.Remove:
		f.For = 0
	case faults.ClockJump:
		f.Offset = -3600 * second
	case faults.ClockDrift:
		f.Drift = 100_000
	}
	return f
}

// withFaults returns a shortened plan of the scenario "first-light". Its faults are
// replaced with one every two seconds, each built by the callback.
func withFaults(t testing.TB, seed uint64, make func(i int) faults.Fault) scenarios.Plan {
	p := plan(t, firstLight, seed)
	p.Claims = nil
	// The cost of a run grows with its number of messages.
	slower := testsize.Choose[int64](4, 1)
	p.Phases.WarmUpAcks /= slower
	for i := range p.Workload.Producers {
		p.Workload.Producers[i].Interval *= slower
	}
	p.Phases.Chaos = 14 * second
	p.Phases.Quiet = []scenarios.Quiet{{From: 9 * second, To: 13 * second}}
	p.Target.Knobs = &scenarios.Knobs{FileSize: 128 << 10, Cache: 1 << 10}
	p.Faults = nil
	for i := range 4 {
		f := make(i)
		f.Ref, f.Anchor.At = i+1, int64(2*i)*second+200*millisecond
		p.Faults = append(p.Faults, f)
	}
	if err := faults.Validate(p.Faults, p.Phases.Quiet, p.Phases.Chaos); err != nil {
		t.Fatal(err)
	}
	return p
}

// A single broker survives every kind of fault except those that corrupt or lose stored
// data. Even under those, it must not deliver corrupted messages.
func TestEveryKind(t *testing.T) {
	testsize.Slow(t)
	tried := map[faults.Class]bool{}
	for _, spec := range faults.Kinds() {
		if !spec.In("sim") || spec.Cluster || spec.Kind == faults.Remove {
			continue
		}
		t.Run(string(spec.Kind), func(t *testing.T) {
			if tried[spec.Class] {
				testsize.Large(t)
			}
			tried[spec.Class] = true
			for seed := uint64(1); seed <= testsize.Choose[uint64](1, 2); seed++ {
				p := withFaults(t, seed, func(i int) faults.Fault {
					if (spec.Kind == faults.DiskReadError || spec.Kind == faults.Reset) && i%2 == 0 { // build a backlog, so that there are reads or deliveries to disrupt
						return faults.Fault{Kind: faults.Kill, Target: "consumer-ordered-1", For: 2500 * millisecond}
					}
					return example(spec.Kind)
				})
				result, verdict, err := runAndCheck(p, sim.Options{})
				if err != nil {
					t.Errorf("seed %d: %v", seed, err)
					continue
				}
				if spec.Class == faults.OfMedia {
					i := slices.IndexFunc(verdict.Properties, func(p checker.Property) bool { return p.Slug == "no-data-corruption" })
					if verdict.Properties[i].Status != checker.Pass {
						t.Errorf("seed %d: %+v", seed, verdict.Properties[i])
					}
					continue
				}
				if why := failedProperties(verdict); why != "" {
					t.Errorf("seed %d: %s: %s", seed, verdict.Status, why)
				}
				if !tookEffect(result, spec.Kind) {
					t.Errorf("seed %d: it never made a difference: %+v", seed, result.Faults)
				}
			}
		})
	}
}

// tookEffect reports whether a fault of kind k took effect and every injected fault has
// ended.
func tookEffect(r sim.Result, k faults.Kind) (some bool) {
	for _, e := range r.Faults {
		if e.Asked != faults.Never && e.Ended == faults.Never {
			return false
		}
		some = some || e.Kind == k && e.Effective != faults.Never
	}
	return some
}

// failedProperties describes the checked properties that do not pass. It ignores an
// inconclusive result for the property "delivery-guarantee", which only means that the
// fault was too mild to cause a retry.
func failedProperties(v checker.Verdict) (text string) {
	for _, p := range v.Properties {
		if (p.Required || p.Total > 0) && p.Status != checker.Pass && p.Status != checker.NotApplicable && !(p.Status == checker.Inconclusive && p.Slug == "delivery-guarantee") {
			text += fmt.Sprintf("\n%s %s: %s %+v", p.Slug, p.Status, p.Reason, p.Violations)
		}
	}
	return text
}
