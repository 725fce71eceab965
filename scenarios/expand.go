//det:ring0

package scenarios

import (
	"fmt"
	"slices"
	"strconv"

	"pestle/faults"
	"pestle/history/random"
	"pestle/internal/form"
	"pestle/services"
	"pestle/workload"
)

// Expand makes every random choice of a run and returns the plan. The same scenario and
// seed give the same plan. Each choice has its own random stream, keyed by its purpose, so
// changing one key or fault line does not affect the other choices. A fault with the key
// "otherwise" also depends on the world, and on whether root loaded the scenario.
//
// Expand fails if the faults do not fit into the chaos phase, or if the target cannot carry
// out the plan (ErrUnsupported).
func Expand(s Scenario, seed uint64) (Plan, error) {
	if s.mix != nil {
		return s.expandMix(seed)
	}
	s = s.withFallbacks().withHazardOmissions().withoutUnsupported()
	s = s.withNodes(s.nodes[stream(seed, []string{"target"}, "nodes").Below(int64(len(s.nodes)))])
	s = s.drawSettings(seed)
	draw := func(of ...string) chooser {
		return func(k form.Key) func(form.Span) int64 {
			r := stream(seed, of, streamOf(k.Path))
			return func(s form.Span) int64 { return drawValue(k, r, s) }
		}
	}
	p := Plan{
		Schema:     PlanSchema,
		Scenario:   s.Name,
		Seed:       seed,
		Target:     s.Target,
		Compose:    s.compose,
		Workload:   workloadOf(s.file, seed, draw),
		Phases:     s.phases,
		Properties: s.properties,
		Claims:     s.claims,
		Omissions:  s.knownOmissions,

		PrivilegedDisks: s.allowsPrivilegedDisks(),
	}
	p.preferIdempotence()
	p.markRedeclared()
	p.aimAtFileEnds()
	s = s.withOneChannel(seed, &p)
	s.testSecondLeases(&p)
	if s.hasKey("network") {
		p.Network = &Network{}
		fill(s.file, "network", 0, p.Network, draw("network"))
	}
	if s.hasKey("target.knobs") {
		p.Target.Knobs = &Knobs{}
		fill(s.file, "knobs", 0, p.Target.Knobs, draw("knobs"))
	}
	s.shortenJournalFiles(&p)
	s.shortenLogs(seed, &p)
	s.withFeatures(features(), seed, &p)
	s.spreadOverPartitions(&p)
	s.phases = p.Phases
	p.Groups = s.drawGroups(seed)
	occurrences := s.draw(seed)
	steps := s.addEpisodes(seed, &p)
	s.placeGroups(occurrences, &p)
	occurrences, err := s.place(seed, occurrences, p.Phases.Chaos)
	if err != nil {
		return Plan{}, err
	}
	p.Faults = appendFaults(assignRefs(occurrences), p.Faults) // optional features may have added procedures such as rolling restarts
	for _, f := range p.Faults {
		p.Phases.Chaos = max(p.Phases.Chaos, f.Anchor.At+f.For+faults.Settle) // extend the chaos phase to cover faults with "when: last"
	}
	s.addHandover(steps, &p)
	s.addKnownStalls(&p)
	for i := range p.Faults { // a fault may have no effect while the producers are idle, so make all faults optional
		p.Faults[i].Maybe = p.Faults[i].Maybe || p.Phases.Silence > 0
	}
	if !s.adapted() {
		p.addBurstOutage()
	}
	s.adaptToProcesses(seed, &p)
	p.Workload.Program, p.Omitted = s.program, append(p.Omitted, s.clientOmissions()...)
	p.Omitted = append(p.Omitted, s.filePointOmissions()...)
	if err := s.addTopics(&p); err != nil {
		return Plan{}, err
	}
	s.addService(&p)
	s.addFiles(&p)
	s.addReplicaRead(&p)
	p.Workload.DefaultRate = !p.onlyDrives() && !s.hasKey("workload.producers.rate")
	if err := p.Supported(); err != nil {
		return Plan{}, fmt.Errorf("%s: seed %d: %w", s.file.Where[""], seed, err)
	}
	return p, nil
}

// workloadOf builds the workload of a plan. choose picks each process's numbers from their
// ranges.
func workloadOf(v form.Values, seed uint64, choose func(of ...string) chooser) Workload {
	w := Workload{
		Topic:             v.Text("workload.topic"),
		AtMostOnce:        v.Text("workload.delivery") == "at-most-once",
		Idempotent:        v.Text("workload.delivery") == "idempotent",
		ConsumeAfterChaos: v.Text("workload.consume") == "after-chaos",
		Application:       services.Read(v),
		Values:            valuesOf(v, choose("values")),
	}
	if client := v.Text("workload.client"); client != ownClient {
		w.Client = client
	}
	if discovery := v.Text("workload.discovery"); discovery != noDiscovery {
		w.Discovery = discovery
	}
	fill(v, "workload", 0, &w, choose("workload"))
	ownInputs := w.demands().OwnInputs
	switch {
	case v.Has("workload.send.tries"):
	case w.AtMostOnce:
		w.Tries = 1
	case ownInputs:
		w.Tries = maxTries
	case w.demands().HasService:
		w.Tries = workload.LeastTries
	default:
		w.Tries = workload.UntilRecovered
	}
	for n := 1; n <= int(v.Number("workload.producers.count")); n++ {
		name := producerName(n)
		p := Producer{Name: name, Seed: random.New(seed, "producer", name).Uint64()}
		fill(v, "producer", 0, &p, choose("producer", name))
		if p.DeferPermille == 0 {
			p.DeferMin, p.DeferMax = 0, 0
		}
		w.Producers = append(w.Producers, p)
	}
	if ownInputs {
		if !v.Has("workload.send.timeout") {
			w.Timeout = callerTimeout
		}
		return w
	}
	for i := range v.Count("workload.channels") {
		at := "workload.channels." + strconv.Itoa(i)
		for n := 1; n <= int(v.Number(at+".consumers")); n++ {
			name := consumerName(v.Text(at+".name"), n)
			c := Consumer{Name: name, Channel: v.Text(at + ".name"), Seed: random.New(seed, "consumer", name).Uint64()}
			fill(v, "consumer", i, &c, choose("consumer", name))
			if c.WorkMax > 0 {
				c.WorkPermille = 1000
			}
			w.Consumers = append(w.Consumers, c)
		}
	}
	w.Topic = topicApartFromOwners(v, w)
	return w
}

// drawValue draws a number from s, with the granularity that suits the key.
func drawValue(k form.Key, r *random.Stream, s form.Span) int64 {
	switch {
	case k.Fine:
		return microseconds(r, s)
	case k.Shape == form.Durations:
		return duration(r, s)
	case k.Shape == form.Sizes:
		return size(r, s)
	}
	return between(r, s)
}

// stream returns the random stream for one choice, identified by key and purpose.
func stream(seed uint64, key []string, purpose string) *random.Stream {
	return random.New(seed, slices.Concat(key, []string{purpose})...)
}

// between draws a number from s.
func between(r *random.Stream, s form.Span) int64 { return r.Between(s.Lo, s.Hi) }

// duration draws a duration from s. For readability the result is in whole milliseconds if
// both ends of s are, and in whole microseconds otherwise.
func duration(r *random.Stream, s form.Span) int64 {
	if s.Lo%millisecond == 0 && s.Hi%millisecond == 0 {
		return r.Between(s.Lo/millisecond, s.Hi/millisecond) * millisecond
	}
	return microseconds(r, s)
}

// size draws a byte count from s, in whole KiB if both ends of s are.
func size(r *random.Stream, s form.Span) int64 {
	const kib = 1 << 10
	if s.Lo%kib == 0 && s.Hi%kib == 0 {
		return r.Between(s.Lo/kib, s.Hi/kib) * kib
	}
	return between(r, s)
}

// microseconds draws a duration from s, rounded to whole microseconds.
func microseconds(r *random.Stream, s form.Span) int64 {
	return r.Between(s.Lo/microsecond, s.Hi/microsecond) * microsecond
}
