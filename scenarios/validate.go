//det:ring0

package scenarios

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"pestle/checker"
	"pestle/faults"
	"pestle/internal/form"
	"pestle/systems/target"
	"pestle/workload"
)

// Validate returns an error for the first value of the plan that is out of bounds or
// contradicts another.
func (p Plan) Validate() error {
	if p.Schema != PlanSchema {
		return fmt.Errorf("schema is %d; it must be %d", p.Schema, PlanSchema)
	}
	if !form.ValidSlug(p.Scenario) {
		return fmt.Errorf("scenario name %q must be 1 to %d characters from a-z, 0-9 and -", p.Scenario, maxName)
	}
	bounds := keys()
	if err := validTarget(p.Target, bounds); err != nil {
		return fmt.Errorf("target: %w", err)
	}
	if key, why := p.Workload.invalidName(p.Target); key != "" {
		return fmt.Errorf("%s %s", key, why)
	}
	if err := p.service().Validate(); err != nil {
		return err
	}
	if err := firstError(p.Workload.checkIdempotent(p.Target), p.Workload.validate(bounds), p.validateTopics()); err != nil {
		return fmt.Errorf("workload: %w", err)
	}
	if err := inBounds(bounds, "phases", p.Phases); err != nil {
		return fmt.Errorf("phases: %w", err)
	}
	need := p.Workload.longestSend()
	if need > p.Phases.DrainWithin {
		return fmt.Errorf("phases: drain_within is %d ns, but the retries of one message may take longer", p.Phases.DrainWithin)
	}
	if need += p.Workload.maxMessageDelay(); need > p.Phases.DrainWithin {
		return fmt.Errorf("phases: drain_within is %d ns, but a message may need %d ns to be sent, deferred and requeued", p.Phases.DrainWithin, need)
	}
	if err := faults.Validate(p.Faults, p.Phases.Quiet, p.Phases.Chaos); err != nil {
		return err
	}
	if err := p.Simulation.validate(); err != nil {
		return fmt.Errorf("simulation: %w", err)
	}
	if o := p.Simulation.Overload; o != nil {
		if err := o.validate(p); err != nil {
			return fmt.Errorf("simulation: overload: %w", err)
		}
	}
	if f := p.Simulation.FullDisks; f != nil {
		if err := f.validate(p); err != nil {
			return fmt.Errorf("simulation: full_disks: %w", err)
		}
	}
	if p.Network != nil {
		if err := inBounds(bounds, "network", p.Network); err != nil {
			return fmt.Errorf("network: %w", err)
		}
	}
	for _, f := range p.Faults {
		if err := p.checkFault(f); err != nil {
			return fmt.Errorf("fault %d: %w", f.Ref, err)
		}
	}
	if err := firstError(p.validateAbsentTarget(), p.validateCompose(), p.checkSpares(), p.validateGroups(), p.validateEpisodes(), p.validateOmissions(), p.validateStalls(), p.validateProcessFeatures(), p.validateFiles()); err != nil {
		return err
	}
	brokers := p.Target.Size()
	if lost := faults.Lost(p.Faults); lost > faults.Expendable(brokers) && !onlyCorruption(p.Properties) {
		return fmt.Errorf("faults: %s; the plan can therefore require only the property %s", tooManyLost(lost, brokers), checker.NoDataCorruption)
	}
	if err := form.KnownOnce("properties", p.Properties, propertySlugs()); err != nil {
		return err
	}
	return form.KnownOnce("claims", p.Claims, claimNames())
}

// checkFault checks that a fault names only processes of the plan and suits the cluster
// size.
func (p Plan) checkFault(f faults.Fault) error {
	processes := p.Processes()
	if clustered(p.Target) {
		processes = append(processes, selectors(p.Target, false)...)
		processes = append(processes, selectors(p.Target, true)...)
	}
	if clustered(p.Target) && f.Episode != 0 {
		processes = append(processes, faults.ChannelLeader, faults.Source, faults.Third)
	}
	if slices.ContainsFunc(p.Faults, faults.Fault.AtFilePoint) {
		processes = append(processes, callerSelectors(p.Target)...)
	}
	if faults.IsOperation(f.Kind) && isSpare(p.Target, f.Target, maxSpares) { // the fault that adds it may be optional
		processes = append(processes, f.Target)
	}
	named := append([]string{f.Target}, f.Side...)
	if f.Peer != "" {
		named = append(named, f.Peer)
	}
	if after := f.Anchor.After; after != nil && after.Point != "" && after.Process != faults.AnyProcess {
		named = append(named, after.Process)
	}
	for _, name := range named {
		if !slices.Contains(processes, name) {
			return fmt.Errorf("no process is named %q; there are %s", name, strings.Join(processes, ", "))
		}
	}
	brokers := p.Target.Size()
	spec, _ := faults.Find(f.Kind)
	role, _ := faults.TargetRole(f.Target)
	switch {
	case f.Kind.Spec().CutsPower && !canLosePower(role, p.Compose != nil):
		return fmt.Errorf("the target is %s, but %s", f.Target, whoLosesPower)
	case spec.Cluster && brokers == 1:
		return fmt.Errorf("a %s fault needs a target with several brokers", f.Kind)
	case f.Among != "" && brokers == 1:
		return fmt.Errorf("the fault applies between %ss, but there is only one", f.Among)
	case f.Away > brokers:
		return fmt.Errorf("the limit on unavailable brokers (key \"away\") is %d, but the number of brokers is %d", f.Away, brokers)
	}
	if o := p.siteIn("").obstacleTo(f, ofExistingCluster|ofCommands); o != nil {
		return errors.New(o.String())
	}
	return p.checkSide(f)
}

// checkSide checks that a partition's side has the number of processes that its shape
// requires.
func (p Plan) checkSide(f faults.Fault) error {
	brokers, want := p.Target.Size(), len(f.Side)
	switch f.Shape {
	case faults.Ring:
		if want = len(p.Processes()); f.Among != "" {
			want = brokers
		}
	case faults.Majority:
		want = majority(brokers)
	case faults.Minority:
		want = faults.Expendable(brokers)
	}
	if len(f.Side) != want {
		return fmt.Errorf("the partition's side has %d processes, but the shape %s needs %d", len(f.Side), f.Shape, want)
	}
	return nil
}

// majority returns the smallest majority of the given number of brokers.
func majority(brokers int) int { return brokers/2 + 1 }

// Processes lists the names of the run's processes: brokers, producers,
// consumers.
func (p Plan) Processes() []string {
	return slices.Concat(brokersOf(p.Target), p.Workload.processes(), p.Compose.processes())
}

func validTarget(t Target, bounds form.Table) error {
	if err := validDescription(t); err != nil {
		return err
	}
	if key, why := t.Contradiction(); key != "" {
		return fmt.Errorf("%s %s", strings.TrimPrefix(key, "target."), why)
	}
	for i, n := range t.Running {
		if !form.ValidAddress(n.Address) || n.HTTP != "" && !form.ValidAddress(n.HTTP) {
			return fmt.Errorf("running broker %d: address %q and http %q must be host:port", i, n.Address, n.HTTP)
		}
	}
	if t.Plant != "" && !form.ValidSlug(t.Plant) {
		return fmt.Errorf("the planted bug's name %q must be 1 to %d characters from a-z, 0-9 and -", t.Plant, maxName)
	}
	if err := inRange("level", int64(t.Level), 0, target.MaxLevel); err != nil {
		return err
	}
	if t.Knobs != nil {
		if err := firstError(inBounds(bounds, "knobs", t.Knobs), inRange("groups", t.Knobs.Groups, 0, maxFilledGroups)); err != nil {
			return fmt.Errorf("knobs: %w", err)
		}
	}
	if len(t.Flags) > maxFlags {
		return fmt.Errorf("there are %d flags; at most %d are allowed", len(t.Flags), maxFlags)
	}
	for _, f := range t.Flags {
		if !form.ValidFlag(f) {
			return fmt.Errorf("flag %q must start with - and have at most %d bytes", f, maxFlag)
		}
	}
	return nil
}

func (w Workload) validate(bounds form.Table) error {
	fewest, most := int64(1), int64(maxChannels*maxConsumers)
	if w.demands().OwnInputs {
		fewest, most = 0, 0
	}
	if w.AtMostOnce && w.Tries != 1 {
		return fmt.Errorf("tries is %d; it must be 1 with at-most-once delivery", w.Tries)
	}
	if w.RetriesUntilRecovered() { // a scenario has no number for that
		w.Tries = maxTries
	}
	err := firstError(
		inBounds(bounds, "workload", w),
		w.validateClientProgram(),
		w.validateKeys(),
		w.Values.validate(bounds),
		checkSideTopics(w.SideTopics),
		inRange("tenants", int64(w.Tenants), 0, maxTenants),
		inRange("bursts", w.Bursts, 0, maxBursts),
		inRange("backlog of the neighbours", w.Neighbours.Backlog, 0, maxBacklog),
		inRange("stalled uploads", w.Neighbours.Stalled, 0, maxStalled),
		inRange("number of producers", int64(len(w.Producers)), 1, maxProducers),
		inRange("number of consumers", int64(len(w.Consumers)), fewest, most),
	)
	if err != nil {
		return err
	}
	for i, p := range w.Producers {
		if err := validProducer(bounds, p, i+1); err != nil {
			return fmt.Errorf("producer %d: %w", i+1, err)
		}
	}
	var names []string
	for i, c := range w.Consumers {
		if err := validConsumer(bounds, c); err != nil {
			return fmt.Errorf("consumer %d: %w", i+1, err)
		}
		if slices.Contains(names, c.Name) {
			return fmt.Errorf("consumer %d: duplicate name %s", i+1, c.Name)
		}
		if w.ConsumeAfterChaos && c.Channel != w.Consumers[0].Channel {
			return fmt.Errorf("consumer %d: %s is a second channel, but consume_after_chaos allows only one", i+1, c.Channel)
		}
		names = append(names, c.Name)
	}
	return nil
}

// maxMessageDelay returns the longest time that the workload can delay a message through
// deferral, requeues, message timeouts and processing.
func (w Workload) maxMessageDelay() int64 {
	deferral, back := int64(0), int64(0)
	for _, p := range w.Producers {
		deferral = max(deferral, p.DeferMax+p.DeferTogether)
	}
	for _, c := range w.Consumers {
		once, work := int64(0), c.WorkMax
		if c.RequeuePermille > 0 {
			once = c.RequeueDelay
		}
		if c.ForgetPermille > 0 {
			once = max(once, w.MsgTimeout)
		}
		if c.ForgetsTwice {
			work += w.MsgTimeout
		}
		if c.TouchPermille > 0 {
			work += (workload.LongestWork + 1) * w.MsgTimeout
		}
		if c.LatePermille > 0 {
			work += 2 * w.MsgTimeout
		}
		back = max(back, int64(max(1, c.Again))*once+work)
	}
	return deferral + back
}

func validProducer(bounds form.Table, p Producer, n int) error {
	if want := producerName(n); p.Name != want {
		return fmt.Errorf("the producer's name is %q; it must be %s", p.Name, want)
	}
	return firstError(
		validOnly(p.Only),
		inBounds(bounds, "producer", p),
		wholeMilliseconds("defer_min", p.DeferMin),
		wholeMilliseconds("defer_max", p.DeferMax),
	)
}

// validOnly checks the ranges of message numbers that a producer is restricted to. They
// must be ascending, and neither overlapping nor adjacent.
func validOnly(only [][2]uint64) error {
	if len(only) > maxOnly {
		return fmt.Errorf("the list of message numbers (key \"only\") has %d ranges; at most %d are allowed", len(only), maxOnly)
	}
	least := uint64(1)
	for i, r := range only {
		if r[0] < least || r[1] < r[0] || r[1] > maxCounter {
			return fmt.Errorf("the list of message numbers (key \"only\"): range %d (%d..%d) must be ascending, start after a gap from the previous range, and be within 1..%d", i+1, r[0], r[1], uint64(maxCounter))
		}
		least = r[1] + 2
	}
	return nil
}

func validConsumer(bounds form.Table, c Consumer) error {
	channel := strings.TrimSuffix(c.Channel, Ephemeral)
	number, ok := strings.CutPrefix(c.Name, "consumer-"+channel+"-")
	n, isNumber := form.ParseInt(number)
	if !form.ValidTopic(channel) || !ok || !isNumber || n < 1 || n > maxConsumers {
		return fmt.Errorf("name %q is not consumer-<channel>-<n> of channel %q", c.Name, c.Channel)
	}
	return inBounds(bounds, "consumer", c)
}

func inRange(name string, v, lo, hi int64) error {
	if v < lo || v > hi {
		return fmt.Errorf("%s is %d; it must be in %d..%d", name, v, lo, hi)
	}
	return nil
}

func wholeMilliseconds(name string, v int64) error {
	if v%millisecond != 0 {
		return fmt.Errorf("%s is %d ns, not a whole number of milliseconds", name, v)
	}
	return nil
}

func firstError(errs ...error) error {
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	return nil
}
