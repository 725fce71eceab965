package compose

import (
	"net/netip"
	"slices"
	"strings"
	"testing"

	"pestle/faults"
	"pestle/faults/agent"
	"pestle/run/driver"
	"pestle/run/inject"
	"pestle/scenarios"
)

// mockHost returns a Host with three brokers and a producer, but without any containers.
func mockHost() *Host {
	h := New(Options{})
	h.layout = driver.Layout{Plan: scenarios.Plan{Seed: 7, Target: scenarios.Target{Kind: "pestle"}}}
	for n, name := range []string{"broker-1", "broker-2", "broker-3", "producer-1"} {
		p := &pod{Process: scenarios.Process{Name: name, Role: faults.Broker}, addresses: []netip.Addr{netip.AddrFrom4([4]byte{10, 0, 0, byte(n + 1)})}}
		for _, a := range []string{agent.NFT, agent.Rejects, agent.Destroy, agent.NFQueue, agent.RawSock} {
			p.report.Abilities = append(p.report.Abilities, agent.Ability{Name: a, OK: true})
		}
		h.pods = append(h.pods, p)
		h.byName[name] = p
	}
	return h
}

// Every kind of fault that the catalog lists for the Docker world is either a signal, which
// the driver sends, or has an injector.
func TestStaticEveryDockerFaultHasAnInjector(t *testing.T) {
	signals := []faults.Kind{faults.Kill, faults.Stop, faults.Pause, faults.Wipe, faults.Replace}
	for _, spec := range faults.Kinds() {
		if spec.Class == faults.OfOperation {
			continue // it consists of signals and of requests to the cluster
		}
		by := mockHost().injectorOf(spec.Kind)
		ours := by != nil
		if theirs := slices.Contains(signals, spec.Kind); spec.In(scenarios.WorldDocker) != (ours || theirs) || ours && theirs {
			t.Errorf("%s: listed for Docker: %v, is a signal: %v, has an injector: %v", spec.Kind, spec.In(scenarios.WorldDocker), theirs, ours)
		}
		if !ours {
			continue
		}
		switch by.(type) {
		case powerInjector, memoryInjector:
			if inject.Lasts(spec.Kind) {
				t.Errorf("%s must be healed, but its injector cannot heal", spec.Kind)
			}
		}
	}
}

func TestCanNamesWhatTheKernelLacks(t *testing.T) {
	for _, c := range []struct {
		lack  string
		kinds []faults.Kind
	}{
		{agent.NFT, []faults.Kind{faults.Partition, faults.Cut, faults.Silence, faults.Loss, faults.Refuse, faults.HalfOpen, faults.PowerLoss}},
		{agent.NFQueue, []faults.Kind{faults.Loss, faults.Latency, faults.Clog, faults.Jam, faults.Reorder, faults.Duplicate, faults.Corrupt}},
		{agent.Rejects, []faults.Kind{faults.Refuse}},
		{agent.Destroy, []faults.Kind{faults.Reset, faults.HalfOpen, faults.Refuse}},
		{agent.RawSock, []faults.Kind{faults.Duplicate}},
	} {
		h := mockHost()
		for _, p := range h.pods {
			for i := range p.report.Abilities {
				if p.report.Abilities[i].Name == c.lack {
					p.report.Abilities[i] = agent.Ability{Name: c.lack, Why: "it is a test"}
				}
			}
		}
		for _, spec := range faults.Kinds() {
			if h.injectorOf(spec.Kind) == nil || spec.Class != faults.OfNetwork && spec.Kind != faults.PowerLoss {
				continue
			}
			why := h.Can(faults.Fault{Kind: spec.Kind, Target: faults.Leader, Rate: 1})
			if want := slices.Contains(c.kinds, spec.Kind) || c.lack == agent.NFT && spec.Kind != faults.Reset; (why != "") != want {
				t.Errorf("without %s a %s is missing for %q", c.lack, spec.Kind, why)
			}
			if why != "" && (!strings.Contains(why, c.lack) || !strings.Contains(why, "it is a test")) {
				t.Errorf("the reason does not name it: %s", why)
			}
		}
	}
}

// A network fault takes effect only if it changed a packet. For faults that pick packets at
// random, packets that pass unchanged do not count.
func TestPacketsAreEvidence(t *testing.T) {
	passed := agent.Hits{Packets: 9, Bytes: 900}
	for _, spec := range faults.Kinds() {
		if !spec.In(scenarios.WorldDocker) || spec.Class != faults.OfNetwork || !inject.Lasts(spec.Kind) {
			continue
		}
		changed := agent.Hits{Packets: 9}
		draws := true // the fault changes only randomly chosen packets
		switch spec.Kind {
		case faults.Loss:
			changed.Lost = 1
		case faults.Duplicate:
			changed.Duplicated = 1
		case faults.Corrupt:
			changed.Corrupted = 1
		case faults.Reorder:
			changed.Reordered = 1
		default:
			draws = false
		}
		if (agent.Hits{}).Met(spec.Kind) != 0 || passed.Met(spec.Kind) != 0 == draws || changed.Met(spec.Kind) == 0 {
			t.Errorf("%s: %d for nothing, %d for packets that passed, %d for one that was changed",
				spec.Kind, (agent.Hits{}).Met(spec.Kind), passed.Met(spec.Kind), changed.Met(spec.Kind))
		}
	}
}
