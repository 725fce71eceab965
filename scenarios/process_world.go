//det:ring0

package scenarios

import (
	"fmt"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/history/random"
	"pestle/internal/form"
	"pestle/internal/worlds"
	"pestle/systems/target"
)

// This file handles the scenario key "process". It adds features that need real sockets
// and descriptors, and lets a scenario that was written for simulation run with real
// processes.

// processKey is the scenario key of the features of the process world.
const processKey = "process"

// Limits of the features of the process world.
const (
	minOpenFiles, maxOpenFiles = 128, 1024
	maxIdle                    = 2 * maxOpenFiles
	maxBulkSize                = 16 << 10 // bytes
)

// processFeatures lists the keys under "process". They are applied in order, after the rest
// of the plan is complete, and do not count towards few.features.
func processFeatures() []feature {
	return []feature{
		{name: "resource-checks", stream: "resource-checks", about: "The harness inspects each broker's descriptors in quiet windows, and its descriptors and disk use after the drain. A leak violates the property invariants.", apply: func(_ *random.Stream, p *Plan) {
			p.CheckResources = true
		}},
		{name: "blocked-readers", stream: "blocked-readers", about: "Another topic carries a steady stream of large messages. Its consumers stop reading for seconds at a time, until the brokers' writes to their sockets block. They must still get every acknowledged message intact.", apply: func(_ *random.Stream, p *Plan) {
			k := knobs(p)
			p.Workload.Neighbours.BulkSize = maxBulkSize
			if k.Largest > 0 {
				p.Workload.Neighbours.BulkSize = min(maxBulkSize, k.Largest)
			}
			k.FileSize, k.Log = max(k.FileSize, 8*maxBulkSize), max(k.Log, backlogLog)
		}},
		{name: "idle-crowd", stream: "idle-crowd", about: "The brokers have a low limit on open files. At the start of the chaos phase and after each quiet window, more idle connections than that limit arrive at each broker, and stay for a few seconds.", apply: func(r *random.Stream, p *Plan) {
			p.OpenFiles = r.Between(256, 384)
			p.Workload.Neighbours.Idle = p.OpenFiles + r.Between(16, 128)
		}},
		{name: "crash-loops", stream: "crash-loops", about: "Before the workload starts, a consumer of another topic crashes repeatedly while it holds messages. That must not use up the five attempts that NSQ clients allow a message. It does not apply to a cluster that starts at feature level 1.", apply: func(_ *random.Stream, p *Plan) {
			p.Workload.Neighbours.CrashLoop = p.Target.Level != 1
		}},
		{name: "broken-links", stream: "broken-links", about: "After the other faults, the leader's connections are reset, a follower's links to the other brokers drop all packets for a while, and the leader's connections are reset again. A quiet window follows.", apply: func(r *random.Stream, p *Plan) {
			if clustered(p.Target) {
				appendEpisode(p, faults.Fault{Kind: faults.Reset, Target: faults.Leader})
				appendEpisode(p, faults.Fault{Kind: faults.Partition, Target: faults.Follower(1), Shape: faults.Isolate, Among: faults.Broker, For: r.Between(2000, 8000) * millisecond})
				appendEpisode(p, faults.Fault{Kind: faults.Reset, Target: faults.Leader})
				appendQuiet(p)
			}
		}},
		{name: "long-partitions", stream: "long-partitions", about: "After the other faults, all brokers are cut off from each other for over a minute. A quiet window follows, in which progress must resume within phases.recovery.", apply: func(r *random.Stream, p *Plan) {
			if !clustered(p.Target) {
				return
			}
			// TCP doubles its retransmission timeout, so a connection that waits for the
			// next retransmission after such a partition stays silent for over half a minute.
			length := r.Between(61, 70) * second
			var all []faults.Fault
			for _, broker := range brokersOf(p.Target) {
				all = append(all, faults.Fault{Kind: faults.Partition, Target: broker, Shape: faults.Isolate, Among: faults.Broker, For: length})
			}
			appendEpisode(p, all...)
			appendQuiet(p)
		}},
	}
}

// appendEpisode extends the chaos phase by faults that start together and are equally long.
func appendEpisode(p *Plan, list ...faults.Fault) {
	at := p.Phases.Chaos + faults.Clearance
	for i := range list {
		list[i].Anchor, list[i].Maybe = faults.Anchor{At: at}, true
	}
	p.Faults = appendFaults(p.Faults, list)
	p.Phases.Chaos = at + list[0].For + faults.Settle
}

// appendQuiet extends the chaos phase by a quiet window. The window is long, because the
// deadline of a send that starts late in the recovery time must still fall inside it.
func appendQuiet(p *Plan) {
	from := p.Phases.Chaos
	p.Phases.Chaos += 4*p.Phases.Recovery + p.Phases.Silence
	p.Phases.Quiet = append(slices.Clone(p.Phases.Quiet), Quiet{From: from, To: p.Phases.Chaos})
}

func processKeys() []form.Key {
	all := []form.Key{{Path: processKey, Shape: form.Map, About: "Features that apply only with --world process, to Pestle's own broker. Each value is the chance that a seed has the feature, and the default is 0%. With this key, the process world also accepts a scenario that has faults, a network or slow disks that it cannot provide. It leaves them out, and lists them in a note and in the plan."}}
	for _, f := range processFeatures() {
		all = append(all, form.Key{Path: processKey + "." + f.name, Shape: form.Percent, Lo: 0, Hi: 1000, About: f.about})
	}
	return all
}

// In returns the scenario as it runs in the given world. That affects Expand and Notes only
// if the scenario has the key "process", a fault with the key "otherwise", or one at a file
// operation. By default a scenario runs in the first of its Worlds.
func (s Scenario) In(world string) Scenario {
	s.world = world
	return s
}

// adaptsTo reports whether the scenario leaves out what the given world cannot provide.
func (s Scenario) adaptsTo(world string) bool {
	return worlds.Has(world, worlds.Descriptors) && s.hasKey(processKey)
}

// adapted reports whether the scenario runs in the process world and has the key "process".
func (s Scenario) adapted() bool { return s.adaptsTo(s.selectedWorld()) }

// selectedWorld returns the world that In selected, or else the preferred one.
func (s Scenario) selectedWorld() string {
	if s.world == "" && len(s.Worlds) > 0 {
		return s.Worlds[0]
	}
	return s.world
}

// omitsLine reports whether the scenario's world leaves out an entry of the faults list.
func (s Scenario) omitsLine(f faultLine) bool {
	if world := s.selectedWorld(); s.leavesOutIn(world, f) {
		return true
	}
	return s.adapted() && s.obstacleTo(f, WorldProcess, ofWorld) != nil
}

// leavesOutIn reports whether a line is one that need not run, and cannot in a world.
func (s Scenario) leavesOutIn(world string, f faultLine) bool {
	return s.leavesOutFilePoint(world, f) || s.leavesOutUnsupported(world, f)
}

// omitsFeature reports whether the scenario's world or client program leaves out a key under "features".
func (s Scenario) omitsFeature(name string) bool {
	return name == slowDisks && s.adapted() || s.most.Client == target.ByCommand && s.beyondClientProgram("features."+name)
}

// omissions lists the parts of the scenario that its world leaves out.
func (s Scenario) omissions() (list []string) {
	if !s.adapted() {
		return nil
	}
	for _, f := range s.faults {
		if what := f.kind + " faults"; f.chance > 0 && s.omitsLine(f) && !f.atFilePoint() && !slices.Contains(list, what) {
			list = append(list, what)
		}
	}
	if s.hasKey("network") {
		list = append(list, "network")
	}
	if s.file.Number("features."+slowDisks) > 0 {
		list = append(list, "features."+slowDisks)
	}
	return list
}

// omissionNotes returns a note on the parts of the scenario that its world leaves out.
func (s Scenario) omissionNotes() []string {
	list := s.omissions()
	if len(list) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("--world process cannot provide these parts of scenario %s, so its plans leave them out: %s", s.Name, strings.Join(list, ", "))}
}

// adaptToProcesses completes a plan for the process world, if the scenario runs there.
func (s Scenario) adaptToProcesses(seed uint64, p *Plan) {
	if !s.adapted() {
		return
	}
	p.Network, p.Omitted = nil, s.omissions()
	for _, f := range processFeatures() {
		key := []string{processKey, f.stream}
		if stream(seed, key, "chance").Permille(s.file.Number(processKey + "." + f.name)) {
			f.apply(random.New(seed, key...), p)
			p.Features = append(p.Features, f.name)
		}
	}
	slices.Sort(p.Features)
}

// processFeaturesRunIn returns an error if the plan has a feature that needs the process
// world and Pestle's own broker, but runs without them.
func (p Plan) processFeaturesRunIn(world string) error {
	if (p.CheckResources || p.OpenFiles > 0) && (!worlds.Has(world, worlds.Descriptors) || neighboursRunIn(world, p.Target) != nil) {
		return fmt.Errorf("the plan inspects or limits the brokers' descriptors, which requires --world process and Pestle's own broker, started by the run")
	}
	return nil
}

// validateProcessFeatures checks the plan's values for the features of the process world.
func (p Plan) validateProcessFeatures() error {
	if p.OpenFiles != 0 {
		if err := inRange("open_files", p.OpenFiles, minOpenFiles, maxOpenFiles); err != nil {
			return err
		}
	}
	n := p.Workload.Neighbours
	return firstError(inRange("idle connections", n.Idle, 0, maxIdle), inRange("size of the bulk messages", n.BulkSize, 0, maxBulkSize))
}
