package compose

import (
	"net/netip"
	"slices"
	"strings"
	"testing"

	"pestle/faults"
	"pestle/faults/agent"
	"pestle/run/driver"
	"pestle/scenarios"
)

// paper is a host whose pods exist on paper only: brokers 1 to 3 at .1 to .3, a
// producer at .4.
func paper() *Host {
	h := New(Options{})
	h.layout = driver.Layout{Plan: scenarios.Plan{Seed: 7, Target: scenarios.Target{Kind: "pestle"}}}
	for n, name := range []string{"broker-1", "broker-2", "broker-3", "producer-1"} {
		p := &pod{Process: scenarios.Process{Name: name, Role: faults.Broker}, address: netip.AddrFrom4([4]byte{10, 0, 0, byte(n + 1)})}
		for _, a := range []string{agent.NFT, agent.Rejects, agent.Destroy, agent.NFQueue, agent.RawSock} {
			p.report.Abilities = append(p.report.Abilities, agent.Ability{Name: a, OK: true})
		}
		h.pods = append(h.pods, p)
		h.byName[name] = p
	}
	return h
}

// TestEveryKindOfTheWorldCanBeCarriedOut keeps the table and the catalog
// together: a kind that says it works in containers is one of the driver's
// signals or of this table.
func TestEveryKindOfTheWorldCanBeCarriedOut(t *testing.T) {
	signals := []faults.Kind{faults.Kill, faults.Stop, faults.Pause, faults.Wipe, faults.Replace}
	for _, spec := range faults.Kinds() {
		d, ours := injectorOf(spec.Kind)
		if theirs := slices.Contains(signals, spec.Kind); spec.In(scenarios.WorldDocker) != (ours || theirs) || ours && theirs {
			t.Errorf("%s: in the world docker %v, a signal %v, a deed %v", spec.Kind, spec.In(scenarios.WorldDocker), theirs, ours)
		}
		if !ours {
			continue
		}
		// What ends its target, and what is over at once, is not lifted.
		lifted := spec.MaxFor > 0 && spec.Kind != faults.PowerLoss && spec.Kind != faults.OutOfMemory
		if (d.heal != nil) != lifted {
			t.Errorf("%s: it has an end %v, want %v", spec.Kind, d.heal != nil, lifted)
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
		h := paper()
		for _, p := range h.pods {
			for i := range p.report.Abilities {
				if p.report.Abilities[i].Name == c.lack {
					p.report.Abilities[i] = agent.Ability{Name: c.lack, Why: "it is a test"}
				}
			}
		}
		for _, spec := range faults.Kinds() {
			if d, ours := injectorOf(spec.Kind); !ours || spec.Class != faults.OfNetwork && spec.Kind != faults.PowerLoss || d.can == nil {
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

// What a fault of the network has changed is told by what became of packets, for
// each link apart; that packets have passed an agent is none when they came out as
// they were.
func TestPacketsAreEvidence(t *testing.T) {
	passed := agent.Hits{Packets: 9, Bytes: 900}
	for _, spec := range faults.Kinds() {
		if d, ours := injectorOf(spec.Kind); !ours || spec.Class != faults.OfNetwork || d.sample == nil {
			continue
		}
		changed := agent.Hits{Packets: 9}
		draws := true // whether a packet is changed at all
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
