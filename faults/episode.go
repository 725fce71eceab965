package faults

import (
	"fmt"
	"slices"
)

// This file has what the faults of an episode add to a plan. An episode is a sequence of steps, and a
// step is the faults of the episode that have the same start time. The run stops the plan's clock
// before each step, so the start times give only the order.

// Evidence is something that a run can see to have happened.
type Evidence string

// The states of the messages. A Condition's Count is the number of messages that must be in the state.
const (
	Empty      Evidence = "empty"      // every channel has finished every acknowledged message
	Publishing Evidence = "publishing" // messages have been sent, and are not acknowledged yet
	Waiting    Evidence = "waiting"    // messages of this episode are acknowledged, and its channel has not got them
	Held       Evidence = "held"       // consumers of the episode's channel have messages that they do not answer
	Delayed    Evidence = "delayed"    // messages are deferred, or requeued with a delay
	Large      Evidence = "large"      // the producers have sent many messages in this episode, some of them large
)

// The evidence of an episode's progress.
const (
	Sends     Evidence = "sends"      // the episode's first fault on a broker has had an effect, and Count more sends have ended
	Acks      Evidence = "acks"       // Count more sends have been acknowledged
	Replaced  Evidence = "replaced"   // a broker without a fault leads and, except during a repair, a send has been acknowledged
	Struck    Evidence = "struck"     // the episode's blow has ended or paused all its victims
	Healed    Evidence = "healed"     // no fault is active on a broker
	Restarted Evidence = "restarted"  // the episode's victims have been started again, or resumed
	Started   Evidence = "started"    // each of them has then become ready, or has exited
	TakenOver Evidence = "taken-over" // other consumers have got the messages that the episode's struck consumer held
	Long      Evidence = "long"       // the producers send long messages, and Count more sends have been acknowledged
	Answered  Evidence = "answered"   // the consumers have answered the messages that they held
	Served    Evidence = "served"     // the brokers serve every client again
	Survived  Evidence = "survived"   // the other brokers serve every client, or have failed to within Count ns
	Elapsed   Evidence = "elapsed"    // the condition's whole time has passed
	Idle      Evidence = "idle"       // the producers have sent nothing for the condition's whole time
	Steps     Evidence = "steps"      // Count steps that follow the fault's own are in force, or none is left
)

// The evidence of a large backlog in memory. Both hold at once if the setup does not limit that memory.
const (
	Filled   Evidence = "filled"   // the backlog has grown until a broker reached its limit, which may have been lowered
	Relieved Evidence = "relieved" // the limits are those of the setup again
)

// The evidence of an episode in which one broker becomes stale, and needs a repair.
const (
	Outrun    Evidence = "outrun"    // Count more long messages have been acknowledged
	Repairing Evidence = "repairing" // the stale broker has received Count percent of the bytes that it missed
	CaughtUp  Evidence = "caught-up" // all brokers are ready, and the system reports none as behind
	Repaired  Evidence = "repaired"  // the replicas have been compared, and the stale broker leads if it is meant to
)

func kindsOfEvidence() []Evidence {
	return []Evidence{
		Empty, Publishing, Waiting, Held, Delayed, Large, Sends, Acks, Replaced, Struck, Healed, Restarted, Started, TakenOver, Long, Answered, Served,
		Survived, Elapsed, Idle, Steps, Outrun, Repairing, CaughtUp, Repaired, Filled, Relieved,
	}
}

// Condition is a wait for evidence.
type Condition struct {
	For    Evidence `json:"for"`             // the name of the condition that must hold, such as "acks" or "healed"
	Count  int64    `json:"count,omitempty"` // number of messages or sends, if the evidence has one; for survived, the bound in ns
	Within int64    `json:"within"`          // the wait ends after this many ns even without the evidence
}

// Limits of the conditions of one fault.
const (
	maxConditions = 8
	maxWithin     = 30 * minute
)

// isSequenced reports whether the run stops the plan's clock for the fault, which is therefore never
// dropped for lack of time.
func (f Fault) isSequenced() bool { return f.Group != "" || f.Episode != 0 }

// IsStep reports whether the fault belongs to an episode, and has no trigger.
func (f Fault) IsStep() bool { return f.Episode != 0 && f.Anchor.After == nil }

// checkEpisode returns an error if the fields of an episode's fault are out of range or on another fault.
func (f Fault) checkEpisode() error {
	conditions := slices.Concat(f.Await, f.Until)
	role, _ := TargetRole(f.Target)
	switch {
	case f.Episode < 0:
		return fmt.Errorf("episode is %d; episodes are numbered from 1", f.Episode)
	case f.Episode == 0 && (len(conditions) > 0 || f.ForGood || f.IfUnserved):
		return fmt.Errorf("the keys await, until, for_good and if_unserved apply only to a fault that sets episode")
	case f.Episode != 0 && (IsOperation(f.Kind) || f.Group != ""):
		return fmt.Errorf("an operation, or a fault of a group, cannot be part of an episode; remove the key episode")
	case f.ForGood && (f.Kind != Kill || role != Consumer):
		return fmt.Errorf("the key for_good applies only to the kill of a consumer")
	case len(conditions) > maxConditions:
		return fmt.Errorf("await and until have %d conditions; at most %d are allowed", len(conditions), maxConditions)
	}
	for _, c := range conditions {
		if !slices.Contains(kindsOfEvidence(), c.For) {
			return fmt.Errorf("a condition waits for %.40q; allowed: %v", c.For, kindsOfEvidence())
		}
		if c.Count < 0 || c.Within <= 0 || c.Within > maxWithin {
			return fmt.Errorf("the condition %s has the count %d and waits for %d ns; the count must not be negative, and the time must be in 1..%d ns", c.For, c.Count, c.Within, maxWithin)
		}
	}
	return nil
}

// fixRoles resolves the roles in the later faults of an episode as they are now, so that "leader" is
// the same broker in all its steps. Source and Third follow the leadership instead.
func (s *Scheduler) fixRoles(episode int) {
	for i := range s.items {
		it := &s.items[i]
		followsLeader := it.fault.Target == Source || it.fault.Target == Third
		if it.fault.Episode != episode || it.state > armed || followsLeader {
			continue
		}
		if f, found := Resolve(it.fault, s.cluster); found {
			it.fault = f
		}
	}
}

// Redirect gives another target to a fault that has not started.
func (s *Scheduler) Redirect(ref int, target string) { s.items[ref-1].fault.Target = target }

// DropEpisode gives up the faults of an episode that have not started.
func (s *Scheduler) DropEpisode(episode int, why Reason) {
	for i := range s.items {
		if it := &s.items[i]; it.fault.Episode == episode && it.state <= armed {
			it.state, it.reason = dropped, why
		}
	}
}

// recoveryOf returns the time from the last step of an episode that hits a broker. The run drops the
// faults that still wait for a file operation when the episode ends.
func recoveryOf(episode int, all []Fault, chaos int64) Window {
	period := Window{To: chaos}
	for _, f := range all {
		if f.Episode == episode && f.IsStep() && f.OnBroker() {
			period.From = max(period.From, f.Anchor.At)
		}
	}
	return period
}
