//det:ring0

package scenarios

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/internal/filepoint"
	"pestle/internal/form"
)

// Timetable formats the plan as readable text: the processes, then the faults in order.
// Fault times are relative to the start of chaos.
func (p Plan) Timetable() string { return p.timetable(true) }

// Outline is Timetable without the faults of the episodes. It has one line for each episode.
func (p Plan) Outline() string { return p.timetable(false) }

func (p Plan) timetable(withSteps bool) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s, seed %d, plan %s\n\n", p.Title(), p.Seed, p.ShortHash())
	p.writeParts(&b)
	if trials := p.service().Timetable().Faults; trials != "" {
		return b.String() + trials + "\nsha-256 " + p.Hash() + "\n"
	}
	if p.Files != nil {
		p.writeFiles(&b)
		return b.String() + "\nsha-256 " + p.Hash() + "\n"
	}
	width := len("pause") // width of the kind column
	for _, f := range p.Faults {
		width = max(width, len(f.Kind))
	}
	fmt.Fprintf(&b, "\n        at  ref  %-*s  target                      for\n", width, "kind")
	quiet := p.Phases.Quiet
	episode := 0
	for _, f := range p.faultsInOrder() {
		for f.Anchor.After == nil && len(quiet) > 0 && quiet[0].From <= f.Anchor.At {
			writeQuiet(&b, quiet[0])
			quiet = quiet[1:]
		}
		if f.Episode != 0 && f.Episode != episode {
			start := "then"
			if episode == 0 {
				start = seconds(f.Anchor.At)
			}
			episode = f.Episode
			fmt.Fprintf(&b, "%10s  episode %d: %s\n", start, episode, p.Episodes[episode-1].Describe())
		}
		if f.Episode != 0 && !withSteps {
			continue
		}
		if f.Anchor.After != nil && f.Anchor.After.Fault == 0 && f.Episode == 0 {
			for _, q := range quiet {
				writeQuiet(&b, q)
			}
			quiet = nil
		}
		line := fmt.Sprintf("%10s  %3d  %-*s  %-24s  %6s  %s", formatStart(f), f.Ref, width, f.Kind, f.Target, form.FormatDuration(f.For), details(f))
		b.WriteString(strings.TrimRight(line, " ") + "\n")
	}
	for _, q := range quiet {
		writeQuiet(&b, q)
	}
	fmt.Fprintf(&b, "%10s  chaos ends\n", seconds(p.Phases.Chaos))
	if len(p.Episodes) > 0 {
		b.WriteString("\nEach episode waits until the one before has ended. The times leave out how long they take.\n")
	}
	if len(p.Episodes) > 0 && !withSteps {
		b.WriteString("Add --verbose to see the faults of each episode.\n")
	}
	return b.String() + "\nsha-256 " + p.Hash() + "\n"
}

func (p Plan) writeParts(b *strings.Builder) {
	t := p.Target
	what := t.Kind
	for _, s := range append([]string{t.Durability}, t.Flags...) {
		if s != "" {
			what += " " + s
		}
	}
	if clustered(t) {
		what += fmt.Sprintf(", %d brokers", t.Size())
	}
	if t.Disk != "" {
		what += ", " + t.Disk + " disk"
	}
	if t.Image != "" {
		what += ", image " + t.Image
	}
	if t.Image != "" && t.Version != "" {
		what += " of release " + t.Version
	}
	if t.Config != nil {
		what += ", configured by " + t.Config.Name()
	}
	if t.Program != "" {
		what += ", binary " + t.Program
	}
	if t.TLS {
		what += ", TLS on every link"
	}
	if t.Level > 0 {
		what += fmt.Sprintf(", feature level %d", t.Level)
	}
	if t.Plant != "" {
		what += ", planted bug " + t.Plant
	}
	if k := t.Knobs; k != nil {
		what += fmt.Sprintf(", journal files of %d bytes, cache of %s", k.FileSize, counted(k.Cache, "byte"))
		if k.Log > 0 {
			what += fmt.Sprintf(", in-memory log of %d bytes", k.Log)
		}
	}
	fmt.Fprintf(b, "target    %s\n", what)
	if len(t.Settings) > 0 {
		b.WriteString("          settings:")
		for _, name := range slices.Sorted(maps.Keys(t.Settings)) {
			fmt.Fprintf(b, " %s=%s", name, t.Settings[name])
		}
		b.WriteByte('\n')
	}
	for _, line := range ConfigLines(t.Config) {
		b.WriteString(line + "\n")
	}
	if p.Files != nil { // its script replaces the workload and the phases
		return
	}
	writeRunning(b, t)
	p.Compose.describe(b)
	p.Simulation.describe(b)
	if n := p.Network; n != nil {
		fmt.Fprintf(b, "network   latency %s plus %s on average; %s of the links are slower by up to %s\n", form.FormatDuration(n.Latency), form.FormatDuration(n.Spread), form.FormatPercent(n.Asymmetry), form.FormatDuration(n.SlowerBy))
	}
	w, service := p.Workload, p.service().Timetable()
	for _, x := range w.Producers {
		bodies := fmt.Sprintf("%d..%d bytes", x.MinSize, x.MaxSize)
		if x.FillSize > 0 {
			bodies += " or a whole file"
		}
		bodies = cmp.Or(service.Bodies, bodies)
		pace := counted((second+x.Interval/2)/x.Interval, "message") + " per second"
		if x.OnRequest {
			pace = "inputs as the faults need them"
		}
		fmt.Fprintf(b, "          %s: %s to %s, %s, at most %d pending", x.Name, pace, service.Destination, bodies, x.Pending)
		if x.DeferPermille > 0 {
			fmt.Fprintf(b, ", %s deferred by %s..%s", form.FormatPercent(x.DeferPermille), form.FormatDuration(x.DeferMin), form.FormatDuration(x.DeferMax))
		}
		if x.Only != nil {
			fmt.Fprintf(b, "; only %s", formatRanges(x.Only))
		}
		b.WriteByte('\n')
	}
	if w.Keys > 0 {
		fmt.Fprintf(b, "          the messages have %s\n", counted(int64(w.Keys), "key"))
	}
	w.Values.describe(b)
	w.describeTopics(b)
	for _, x := range w.Consumers {
		fmt.Fprintf(b, "          %s: %d in flight", x.Name, x.InFlight)
		if x.RequeuePermille > 0 {
			fmt.Fprintf(b, ", requeues %s with a delay of %s", form.FormatPercent(x.RequeuePermille), form.FormatDuration(x.RequeueDelay))
		}
		if x.ForgetPermille > 0 {
			fmt.Fprintf(b, ", ignores %s", form.FormatPercent(x.ForgetPermille))
		}
		if x.ForgetsTwice {
			b.WriteString(" twice")
		}
		if w.ConsumeAfterChaos {
			b.WriteString(", starts in the drain phase")
		}
		b.WriteByte('\n')
	}
	if image := w.ClientImage(); image != "" {
		fmt.Fprintf(b, "client    %q in the image %s\n", strings.Join(w.Program.Command, " "), image)
	} else if w.Program != nil {
		fmt.Fprintf(b, "client    %q in %q\n", strings.Join(w.Program.Command, " "), w.Program.Dir)
	}
	b.WriteString(service.Programs)
	if len(p.Features) > 0 {
		fmt.Fprintf(b, "features  %s\n", strings.Join(p.Features, ", "))
	}
	if len(p.Groups) > 0 {
		fmt.Fprintf(b, "groups    %s\n", strings.Join(p.Groups, ", "))
	}
	if len(p.Omitted) > 0 {
		fmt.Fprintf(b, "left out  %s\n", strings.Join(p.Omitted, ", "))
	}
	for _, o := range p.Omissions {
		fmt.Fprintf(b, "omitted   %s (to test it: %s)\n", o.Name, o.Switch)
	}
	if n := w.Neighbours; n.Backlog+n.Stalled > 0 {
		fmt.Fprintf(b, "          other users: %d unread messages, %d stalled uploads\n", n.Backlog, n.Stalled)
	}
	ph, chaos, drain := p.Phases, service.Chaos, service.Drain
	if len(p.Episodes) > 0 {
		chaos += " and " + counted(int64(len(p.Episodes)), "episode")
	}
	if ph.ReadReplicas {
		chaos += ", a read of each replica"
	}
	fmt.Fprintf(b, "phases    warm-up %d acks within %s, chaos %s, drain within %s\n",
		ph.WarmUpAcks, form.FormatDuration(ph.WarmUpWithin), chaos, drain)
}

// formatRanges formats the first few ranges of message counters.
func formatRanges(only [][2]uint64) string {
	const shown = 8
	var parts []string
	for i, r := range only {
		if i == shown {
			parts = append(parts, fmt.Sprintf("and %d more", len(only)-shown))
			break
		}
		if r[0] == r[1] {
			parts = append(parts, fmt.Sprint(r[0]))
			continue
		}
		parts = append(parts, fmt.Sprintf("%d..%d", r[0], r[1]))
	}
	if len(parts) == 0 {
		return "the final message"
	}
	return strings.Join(parts, ", ")
}

func writeQuiet(b *strings.Builder, q Quiet) {
	fmt.Fprintf(b, "%10s  quiet until %s\n", seconds(q.From), seconds(q.To))
}

// formatStart returns the timetable's first column: the fault's start time, or a dot if it
// has a trigger or belongs to an episode.
func formatStart(f faults.Fault) string {
	if f.Anchor.After == nil && f.Episode == 0 {
		return seconds(f.Anchor.At)
	}
	return "·"
}

// details returns the timetable's last column: the fault's parameters and trigger.
func details(f faults.Fault) string {
	spec, _ := faults.Find(f.Kind)
	var parts []string
	if f.Shape != "" {
		shape := string(f.Shape)
		if f.Among != "" {
			shape += " among the " + string(f.Among) + "s"
		}
		parts = append(parts, shape)
	}
	if len(f.Side) > 0 {
		parts = append(parts, "side "+strings.Join(f.Side, " "))
	}
	if f.Peer != "" {
		parts = append(parts, "peer "+f.Peer)
	}
	for _, param := range spec.Params {
		if param.Unit == faults.NoNumber || param.Optional && f.Value(param.Name) == 0 || f.FailsCall() {
			continue
		}
		parts = append(parts, param.Name+" "+shapeOf(param).Format()(f.Value(param.Name)))
	}
	for _, option := range f.Options() {
		if option[1] != "" {
			parts = append(parts, option[0]+" "+option[1])
		}
	}
	parts = append(parts, commandDetails(f)...)
	if f.Anchor.After != nil {
		parts = append(parts, trigger(f.Anchor.After))
		if f.Anchor.After.SameRoles {
			parts = append(parts, "with the roles of that time")
		}
	} else if f.Group != "" {
		parts = append(parts, "group "+f.Group)
	}
	if f.Aim > 0 {
		parts = append(parts, "aimed "+form.FormatDuration(f.Aim)+" after the next send")
	}
	if len(f.Await) > 0 {
		parts = append(parts, "awaits "+describeConditions(f.Await))
	}
	if len(f.Until) > 0 {
		parts = append(parts, "until "+describeConditions(f.Until))
	}
	if f.ForGood {
		parts = append(parts, "for good")
	}
	if f.Overlap && f.Episode == 0 {
		parts = append(parts, "overlapping")
	}
	return strings.Join(parts, ", ")
}

// trigger describes the event that triggers a fault.
func trigger(e *faults.Event) string {
	var what string
	switch {
	case e.Fault > 0:
		what = fmt.Sprintf("fault %d took effect", e.Fault)
	case e.Point != "":
		who := e.Process
		if who == faults.AnyProcess {
			who = "any broker"
		}
		if filepoint.IsTrigger(e.Point) {
			return fmt.Sprintf("at call %d of %q by %s", e.Count, e.Point, who)
		}
		what = fmt.Sprintf("%s passed %s %s", who, e.Point, counted(e.Count, "time"))
	case e.Acks > 0:
		what = counted(e.Acks, "ack")
	default:
		what = counted(e.Attempts, "attempt")
	}
	if e.Delay > 0 {
		return form.FormatDuration(e.Delay) + " after " + what
	}
	return "after " + what
}

// seconds formats ns as seconds with three decimals.
func seconds(ns int64) string {
	return fmt.Sprintf("%d.%03ds", ns/second, ns%second/millisecond)
}

// counted formats a number and a noun with a regular plural, as in "1 ack" or "2 acks".
func counted(n int64, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
