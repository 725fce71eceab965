package services

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/internal/form"
	"pestle/workload"
)

// This file handles "faults: standard" and the key standard.

// Standard replaces a plan's list of faults with faults that follow what its application does.
// The chaos phase then lasts as long as they take. Times are in ns.
type Standard struct {
	Hold          int64    `json:"hold"`                     // How long a thread is held at a step.
	Outage        int64    `json:"outage"`                   // Length of a long outage of the brokers.
	RecoverWithin int64    `json:"recover_within,omitempty"` // Time in which each instance must work again; 0 selects the default. See Plan.RecoverWithin.
	Skip          []string `json:"skip,omitempty"`           // The parts to leave out, such as StandardOutages.
	Only          string   `json:"only,omitempty"`           // Name of the only fault to inject, or "".
	Budget        int64    `json:"budget,omitempty"`         // Limits the optional faults; each fault counts for 2 s, and 0 is no limit.

	Time string    `json:"time,omitempty"` // How time passes, such as TimeSkipped; "" is TimeReal.
	Long LongWaits `json:"long,omitzero"`

	Edition int `json:"edition,omitempty"` // The format of these fields. It selects no behaviour.
}

// Edition is the Standard.Edition of a new plan, and the highest that a plan may have.
const Edition = 3

// The parts of the standard faults.
const (
	StandardOutages     = "outages"
	StandardStores      = "stores"
	StandardCalls       = "calls"
	StandardSteps       = "steps"
	StandardDeployments = "deployments"
	StandardJoins       = "joins"
	StandardRestarts    = "restarts"
	StandardInputs      = "inputs"
	StandardBacklogs    = "backlogs"
	StandardPoison      = "poison"
	StandardRaces       = "races"
)

const (
	standardKey    = "standard"
	longestTrial   = 24 * hour
	maxTrialName   = 400
	longestOwnHold = 31 * second // the default hold does not outlast a longer message timeout

	// standardDefaults replaces some defaults. The drain outlasts the usual lease of a minute.
	standardDefaults = `
workload: {producers: {pending: 16}}
phases: {warm_up: {acks: 10}, drain: 70s}
`
)

func standardParts() []string {
	return []string{
		StandardOutages, StandardStores, StandardCalls, StandardSteps, StandardDeployments, StandardJoins, StandardRestarts, StandardInputs,
		StandardBacklogs, StandardPoison, StandardRaces,
	}
}

// skippedPrefix begins the name of the omission of a part that standard.skip leaves out.
const skippedPrefix = "standard-"

// SkippedParts returns the names of the omissions that standard.skip can cause.
func SkippedParts() (names []string) {
	for _, part := range standardParts() {
		names = append(names, skippedPrefix+part)
	}
	return names
}

// Has reports whether the standard faults include a part, such as StandardCalls.
func (s *Standard) Has(part string) bool {
	return !slices.Contains(s.Skip, part) && s.hasBasisOf(part)
}

// hasBasisOf reports whether the plan has a fault that a part builds on. A scenario that skips the failed
// calls, for example, gets none through the backlogs either.
func (s *Standard) hasBasisOf(part string) bool {
	switch part {
	case StandardBacklogs:
		return s.Has(StandardSteps) || s.Has(StandardCalls) || s.Has(StandardInputs)
	case StandardPoison:
		return s.Has(StandardCalls) || s.Has(StandardInputs)
	case StandardRaces:
		return s.Has(StandardSteps)
	}
	return true
}

// reasonForSkipped returns the sentence about a skipped part. It also names what builds on that part, which
// has no omission of its own, because a gate's policy would have to accept that too.
func reasonForSkipped(part string) string {
	dependants := map[string]string{
		StandardSteps: ", and with them the races and the crash in a backlog",
		StandardCalls: ", and with them the failed call in a backlog and the input that keeps failing",
	}
	return "The key standard.skip leaves out the " + part + " of the standard faults" + dependants[part] + "."
}

func standardKeys() []form.Key {
	return []form.Key{
		{Path: standardKey, Shape: form.Map, About: "Options of faults: standard. Those faults set the pace of the inputs and the length of the run, so workload.producers.rate, phases.chaos and phases.quiet do not apply. They change the defaults of workload.producers.pending to 16, phases.warm_up.acks to 10, and phases.drain to 65m, or to 70s if time cannot be skipped."},
		timeKey(),
		{Path: "standard.hold", Shape: form.Duration, Lo: millisecond, Hi: longestTrial, About: "How long a thread is held at a step. The default is 6s. If repeats count, it is one second more than workload.msg_timeout, within 6s..31s, and with skipped time the hold goes on until the input is delivered again, for at most 65m."},
		{Path: "standard.outage", Shape: form.Duration, Lo: millisecond, Hi: longestTrial, Default: "10s", About: "The length of a long outage of the brokers or another peer. Unless the scenario sets it, a run that skips time extends the outage to 15m. It is also the time for which one input keeps failing, which is extended to 1h."},
		{Path: "standard.recover_within", Shape: form.Duration, Lo: second, Hi: maxDrain, About: "The time in which each instance must work again after a fault. Twice the application's start time is added. The default is 65m, or phases.drain if that is longer. If time cannot be skipped, it is phases.drain, and at least 1m."},
		{Path: "standard.budget", Shape: form.Duration, Lo: second, Hi: longestTrial, Default: "2m", About: "Limits the number of faults. Each counts for 2s, however long it takes, so a seed has the same faults on every machine. The essential faults always run. Consecutive seeds take turns at the others, and the verdict counts those that are left out."},
		{Path: "standard.skip", Shape: form.Choices, Choices: standardParts(), About: "The parts to leave out. The verdict names them."},
		{Path: "standard.only", Shape: form.Text, Hi: maxTrialName, About: "The name of the only fault to inject, such as outage/long-idle. A violation in verdict.json has it as trial, and pestle replay sets it."},
	}
}

// checkStandard rejects standard faults without an application, and their options without them.
func (s scenario) checkStandard() error {
	switch a := s.Application; {
	case !s.AsksForFaults && s.hasKey(standardKey):
		return s.Reject(standardKey, "applies only with faults: standard")
	case !s.AsksForFaults:
	case a == nil || a.Builtin != "":
		return s.Reject("faults", "is standard, which tests a service of your own; add the key application, or list the faults")
	}
	return nil
}

// addStandard gives a plan the scenario's standard faults, if it has them.
func (s scenario) addStandard(p *Plan) {
	if !s.AsksForFaults {
		return
	}
	const shortestHold = 6 * second // Kafka's clients commit every 5 s
	v := s.File
	p.Standard = &Standard{Hold: shortestHold, Outage: v.Number("standard.outage"), Budget: v.Number("standard.budget"), Edition: Edition}
	if v.Has("standard.hold") {
		p.Standard.Hold = v.Number("standard.hold")
	} else if p.RepeatsCount() { // an expired lease causes a repeat
		p.Standard.Hold = min(max(p.Workload.MsgTimeout+second, shortestHold), longestOwnHold)
	}
	if v.Has("standard.recover_within") {
		p.Standard.RecoverWithin = v.Number("standard.recover_within")
	}
	s.addTime(p)
	for _, part := range v.List("standard.skip", nil) {
		p.Standard.Skip = append(p.Standard.Skip, part)
		p.Omissions = append(slices.Clone(p.Omissions), Omission{
			Name: skippedPrefix + part, Reason: reasonForSkipped(part), Switch: "--set 'standard.skip=[]'",
		})
	}
	hasStore := slices.ContainsFunc(p.Application.Processes, func(s Service) bool { return s.Store && !s.InMemory })
	if p.Compose != nil && hasStore && p.StoreCrash() == faults.Kill && p.Standard.Has(StandardStores) {
		p.Omissions = append(slices.Clone(p.Omissions), Omission{
			Name: string(faults.PowerLoss), Reason: "compose.allow does not permit a power loss, so the stores are only killed. A kill does not test that writes are synced.", Switch: "add power-loss to compose.allow",
		})
	}
	single := slices.ContainsFunc(p.Application.Processes, func(s Service) bool { return !s.Store && s.Instances == 1 })
	if p.Compose != nil && single && p.Standard.Has(StandardJoins) {
		p.Omissions = append(slices.Clone(p.Omissions), Omission{
			Name: "standard-" + StandardJoins, Reason: "No instance is added to a Compose project, so a service with one instance never runs beside a second.", Switch: "give the service two instances",
		})
	}
	*p = p.WithOnlyTrial(v.Text("standard.only"))
}

// spareInstances lists one further instance of each program that handles inputs, if the plan lets
// one join. In a Compose project, the name of a service would also lead to its stopped spare.
func (p Plan) spareInstances() (list []faults.Process) {
	if p.Standard == nil || !p.Standard.Has(StandardJoins) || p.Compose != nil {
		return nil
	}
	for _, s := range p.Application.Services() {
		if !s.Store {
			spare := s.Instance(s.Instances + 1)
			spare.Spare = true
			list = append(list, spare)
		}
	}
	return list
}

// StoreCrash returns the kind of fault with which the standard faults crash a store.
func (p Plan) StoreCrash() faults.Kind {
	if p.Compose != nil && p.Compose.AllowsPowerLoss {
		return faults.PowerLoss
	}
	return faults.Kill
}

// WithOnlyTrial returns the plan with only the named one of its standard faults. It returns p if
// the name is empty, or if p has no standard faults to choose from.
func (p Plan) WithOnlyTrial(name string) Plan {
	if name == "" || p.Standard == nil || p.Standard.Only != "" {
		return p
	}
	only := *p.Standard
	only.Only, p.Standard = name, &only
	p.Omissions = append(slices.Clone(p.Omissions), Omission{
		Name: "other-standard-faults", Reason: "Only one of the standard faults is injected.", Switch: "pestle run, without standard.only",
	})
	return p
}

// RecoverWithin returns the time in ns in which each instance of the plan's application must
// work again after a fault. The default outlasts the 45 s for which Kafka waits for a dead member
// of a group.
func (p Plan) RecoverWithin() int64 {
	usual := max(p.Phases.DrainWithin, minute)
	if p.Standard == nil {
		return usual
	}
	return cmp.Or(p.Standard.RecoverWithin, usual)
}

// OutageBy returns the kind of fault that takes the plan's brokers away in place of a kill, stop
// or pause. That is the kind itself, unless an existing cluster has no commands for it.
func (p Plan) OutageBy(kind faults.Kind) faults.Kind {
	switch {
	case !slices.Contains(p.Target.LacksCommands, kind):
		return kind
	case kind == faults.Pause:
		return faults.Jam
	}
	return faults.Refuse
}

// CutsPowerOf reports whether the standard faults can cut the power of a process.
func (p Plan) CutsPowerOf(process faults.Process) bool {
	crashes := process.Store && !p.Application.Service(process.Service).InMemory
	return crashes && p.StoreCrash() == faults.PowerLoss && p.Standard != nil && p.Standard.Has(StandardStores)
}

// Replay says how a stored run is to be repeated.
type Replay struct {
	Failed   string // the standard fault that made the run fail, which is then the only one; "" keeps all
	Only     string // the only standard fault to inject, even if the run had another one alone; or ""
	RealTime bool   // no time is skipped
}

// ForReplay returns the plan of a replay.
func (p Plan) ForReplay(r Replay) Plan {
	if p.Standard == nil {
		return p
	}
	p = p.WithOnlyTrial(cmp.Or(r.Only, r.Failed))
	standard := *p.Standard
	standard.Only = cmp.Or(r.Only, standard.Only)
	p.Standard = &standard
	if r.RealTime {
		p = p.WithTime(TimeReal)
	}
	return p
}

func (p Plan) validateStandard() error {
	s, a := p.Standard, p.Application
	switch {
	case slices.ContainsFunc(p.Workload.Producers, func(each workload.ProducerPlan) bool { return each.OnRequest != (s != nil) }):
		return errors.New("workload: a producer must have on_request exactly if the plan has standard faults")
	case s == nil:
		return nil
	case a == nil || a.Builtin != "" || p.HasTimetable:
		return errors.New("standard: the plan must have an application, and no other faults or quiet windows")
	case min(s.Hold, s.Outage) < millisecond || max(s.Hold, s.Outage) > longestTrial || s.RecoverWithin < 0 || s.RecoverWithin > maxDrain:
		return fmt.Errorf("standard: hold and outage must be in %d..%d ns, and recover_within in 0..%d ns", millisecond, longestTrial, maxDrain)
	case s.Budget < 0 || s.Budget > longestTrial:
		return fmt.Errorf("standard.budget: must be in 0..%d ns", longestTrial)
	case s.Edition < 0 || s.Edition > Edition:
		return fmt.Errorf("standard.edition: must be in 0..%d; a newer release of Pestle may have written the plan", Edition)
	}
	return errors.Join(s.validateTime(), form.KnownOnce("standard.skip", s.Skip, standardParts()))
}

// writeStandard writes the standard faults of a timetable.
func (p Plan) writeStandard(b *strings.Builder) {
	s := p.Standard
	fmt.Fprintf(b, "\nstandard faults; after each, every instance must work again within %s\n", form.FormatDuration(max(p.RecoverWithin(), s.Long.Recovery)))
	if p.SkipsTime() {
		b.WriteString("  the time in which every process sleeps is skipped\n")
	}
	if s.Only != "" {
		fmt.Fprintf(b, "  only %q\n", s.Only)
		return
	}
	if s.Budget > 0 {
		fmt.Fprintf(b, "  the essential ones, and this seed's share of the others within a budget of %s\n", form.FormatDuration(s.Budget))
	}
	hold := form.FormatDuration(s.Hold)
	if s.Long.Hold > s.Hold {
		hold += ", or up to " + form.FormatDuration(s.Long.Hold) + " until its input is delivered again"
	}
	for _, part := range [][2]string{
		{StandardOutages, "the brokers are away for 1s and for " + form.FormatDuration(max(s.Outage, s.Long.Outage)) + ", while the application is idle and while it is busy"},
		{StandardStores, "each store gets a " + string(p.StoreCrash()) + " after an effect, and under load; it and every other peer get short and long outages"},
		{StandardCalls, "each call for an input fails: its connection is reset or goes silent, or its reply is lost, late or an error"},
		{StandardSteps, "at each write for an input: a kill before it and after it, a kill of its child process, and a hold of " + hold},
		{StandardDeployments, "each program is stopped under steady load and at each step"},
		{StandardJoins, "a further instance of each program joins and leaves under load"},
		{StandardRestarts, "each program is stopped and killed under load"},
		{StandardInputs, "an empty input and a damaged one, each followed by good ones"},
		{StandardBacklogs, "a kill, a failed call and a damaged input, each in the middle of several waiting inputs"},
		{StandardPoison, "one input's call fails at each attempt; those attempts are counted, and so are those at a damaged input"},
		{StandardRaces, "at each write for an input: a second copy overtakes it, and so does an input with the same key"},
	} {
		impossible := part[0] == StandardOutages && p.Target.Absent || part[0] == StandardJoins && p.Compose != nil
		if s.Has(part[0]) && !impossible {
			fmt.Fprintf(b, "  %-11s  %s\n", part[0], part[1])
		}
	}
}
