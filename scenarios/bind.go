//det:ring0

package scenarios

import (
	"slices"
	"strconv"

	"pestle/checker"
	"pestle/faults"
	"pestle/internal/form"
	"pestle/services"
	"pestle/systems/target"
)

// bind builds a Scenario from the validated values of a scenario file. The values no longer show
// the mode once the lines of "faults: hazards" have replaced that word.
func bind(v form.Values, mode faultMode, loaded Loaded) Scenario {
	s := Scenario{
		Name:     v.Text("name"),
		About:    v.Text("about"),
		Baseline: v.Text("baseline"),
		General:  v.Text("general"),
		Target: Target{
			Kind:       v.Text("target.kind"),
			Version:    v.Text("target.version"),
			Image:      v.Text(imageKey),
			Config:     loaded.Config,
			Durability: v.Text("target.durability"),
			Flags:      v.List("target.flags", nil),
			Program:    v.Text("target.program"),
			Level:      int(v.Number("target.level")),
			TLS:        v.Text("target.tls") == "on",
			Plant:      v.Text("target.plant"),
		},
		mode:       mode,
		nodes:      []int64{1},
		properties: v.List("properties", defaultProperties(v)),
		claims:     v.List("claims", nil),
		file:       v,
	}
	if v.Text("target") == target.None {
		s.Target = Target{Kind: target.None, Project: v.Has("compose.files")}
	}
	if system := loaded.System; system != nil {
		s.Target.Kind, s.Target.Description = target.FilePrefix+system.Name, system
		s.nodes = []int64{int64(system.Nodes[0])}
	}
	if own := (Workload{Application: services.Read(v)}).demands().Properties; own != nil {
		s.properties = distinct(slices.Concat(v.List("properties", nil), own))
	}
	s.Target.ExistingTopic = v.Text(existingTopicKey)
	for i := range v.Count("target.running") {
		at := "target.running." + strconv.Itoa(i) + "."
		s.Target.Running = append(s.Target.Running, target.Node{
			Service: v.Text(at + "service"), Address: v.Text(at + "address"), HTTP: v.Text(at + "http"),
			Start: v.List(at+"start", nil), Kill: v.List(at+"kill", nil), Stop: v.List(at+"stop", nil),
			Pause: v.List(at+"pause", nil), Resume: v.List(at+"resume", nil),
		})
		s.nodes = []int64{int64(i) + 1}
	}
	s.settings = settingsOf(v, s.Target)
	s = s.withSettings(func(string) int64 { return 0 })
	s.Target = s.Target.Complete()
	if v.Has("target.nodes") {
		s.nodes = v.Set("target.nodes")
	}
	if disk := v.Text("target.disk"); disk != "honest" {
		s.Target.Disk = disk
	}
	s.least, s.most = workloadOf(v, 0, atLeast), workloadOf(v, 0, atMost)
	s.bindDeclarations()
	if !testsBroker(s.Target, s.most) { // the topics of an application are no twins
		s.Target = s.Target.Settled()
	}
	fill(v, "phases", 0, &s.phases, atLeast())
	if !v.Has("phases.recovery") {
		longest := 8 * second
		if v.Has("compose.files") || s.Target.Image != "" || s.Target.Config != nil {
			longest = composeRecovery
		}
		s.phases.Recovery = min(longest, v.Number("phases.quiet.for")*2/3)
	}
	s.phases.Quiet = windows(v.Number("phases.quiet.every"), v.Number("phases.quiet.for"), s.phases.Chaos)
	for i := range v.Count("faults") {
		s.faults = append(s.faults, bindFault(v, "faults."+strconv.Itoa(i)))
	}
	s.inheritFromCauses()
	s = s.withImpliedFallbacks()
	if s.Target.Existing() {
		s = s.withFallbacks()
	}
	return s.withWorlds()
}

// settingsOf returns the values that the file allows for each setting of the target. It leaves
// out those that the target's release lacks, unless none would remain.
func settingsOf(v form.Values, t Target) map[string][]string {
	all := map[string][]string{}
	for _, k := range v.Keys.Children("target.settings") {
		path := "target.settings." + k
		switch {
		case !v.Has(path):
		case t.Ignores(k):
		case v.Keys.Must(path).Shape == form.Number:
			all[k] = []string{form.FormatInt(v.Number(path))}
		default:
			var values []string
			for _, value := range v.List(path, nil) {
				values = append(values, t.Canonical(k, value))
			}
			values = distinct(values)
			all[k] = slices.DeleteFunc(slices.Clone(values), func(value string) bool {
				_, tooOld := t.TooOldFor(k, value)
				return tooOld
			})
			if len(all[k]) == 0 {
				all[k] = values
			}
		}
	}
	return all
}

// defaultProperties returns the seven core properties, minus those that this workload
// cannot check. Message ordering needs a channel with a single consumer. Consumer progress
// needs undeferred messages, and consumers that run during fault injection. A scenario that asks
// for keys also requires their order.
func defaultProperties(v form.Values) []string {
	ordered := false
	for i := range v.Count("workload.channels") {
		ordered = ordered || v.Number("workload.channels."+strconv.Itoa(i)+".consumers") == 1
	}
	all := checker.Core()
	if v.Span(keysKey).Hi > 0 {
		all = append(all, checker.OrderByKey)
	}
	return slices.DeleteFunc(all, func(p string) bool {
		return p == checker.MessageOrdering && !ordered || p == checker.ConsumerProgress && (defersAll(v) || v.Text("workload.consume") == "after-chaos")
	})
}

// defersAll reports whether every message is deferred.
func defersAll(v form.Values) bool { return v.Span("workload.defer.share").Lo == 1000 }

// atLeast returns a function that picks the low end of every range. atMost does the same
// for the high end.
func atLeast(...string) chooser {
	return func(form.Key) func(form.Span) int64 { return func(s form.Span) int64 { return s.Lo } }
}
func atMost(...string) chooser {
	return func(form.Key) func(form.Span) int64 { return func(s form.Span) int64 { return s.Hi } }
}

// windows returns the quiet (fault-free) windows that fit entirely within the chaos phase.
func windows(every, length, chaos int64) []Quiet {
	var out []Quiet
	for from := every; from+length <= chaos; from += every {
		out = append(out, Quiet{From: from, To: from + length})
	}
	return out
}

func bindFault(v form.Values, at string) faultLine {
	f := faultLine{
		path:   at,
		name:   v.Text(at + ".name"),
		kind:   v.Text(at + ".kind"),
		target: v.Text(at + ".target"),
		chance: v.Number(at + ".chance"),
		times:  v.Span(at + ".times"),
		length: v.Span(at + ".for"),
		shape:  v.Text(at + ".shape"),
		peer:   v.Text(at + ".peer"),
		last:   v.Text(at+".when") != "",

		with:      v.Text(at + ".with"),
		otherwise: v.Text(at + ".otherwise"),

		group:   v.Text(at + ".group"),
		overlap: v.Text(at+".overlap") == "on",

		program: v.Text(at + ".program"),
		first:   v.Text(at + ".first"),
		then:    v.Text(at + ".then"),
	}
	if v.Has(at + ".aim") {
		f.aim = v.Span(at + ".aim")
		f.aim.Lo, f.aim.Hi = max(f.aim.Lo, microsecond), max(f.aim.Hi, microsecond) // 0 would mean no aim
	}
	f.admin = bindAdminOptions(v, at)
	if !v.Has(at+".target") && targetIsOptional(faults.Kind(f.kind)) {
		f.target = anyBroker
	}
	if faults.IsOperation(faults.Kind(f.kind)) && f.target == allBrokers {
		f.target = anyBroker // a procedure such as a rolling restart visits the brokers in turn, starting with any
	}
	for _, name := range faults.Numbers() {
		if v.Has(at + "." + name) {
			f.params = append(f.params, parameter{name, v.Span(at + "." + name)})
		}
	}
	if v.Has(at + ".after") {
		f.after = &afterLine{
			acks:     v.Span(at + ".after.acks"),
			attempts: v.Span(at + ".after.attempts"),
			fault:    v.Text(at + ".after.fault"),
			point:    v.Text(at + ".after.point"),
			count:    v.Span(at + ".after.count"),
			process:  v.Text(at + ".after.process"),
			delay:    v.Span(at + ".after.delay"),
			repeat:   v.Span(at + ".after.repeat"),
		}
	}
	return f
}
