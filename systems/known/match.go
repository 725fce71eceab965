package known

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"pestle/faults"
	"pestle/systems"
	"pestle/systems/target"
)

// Run is what a finished run shows. Its times are in ns on the history's clock.
type Run struct {
	Target  target.Target
	Version string  // release with which the brokers started
	Faults  []Fault // those that took effect, in the order in which they did
	Trial   string  // in a sweep of file operations, the name of the fault that happened

	Logs  map[string]string // the log of each broker
	Views map[string]string // what each broker last said about its state
}

// Fault is a fault that took effect. Its Target is the process that it hit.
type Fault struct {
	faults.Fault
	From, To int64
	Note     string // what its injector reported
}

// Violation is one violation of a property.
type Violation struct {
	Property, Code, Detail string
	At                     int64
	Acked                  int64 // when its message was acknowledged; 0 if there is no such time
	ConsumerMade           int64 // in a side topic, when a consumer was last created before that ack
	Topic                  string
	Traits                 string // the settings and operations of its side topic, if it has one, with spaces between them
}

// signature is one way in which a bug shows.
type signature struct {
	Bug
	system, since string // since is the oldest release that may match
	before        string // the first release that cannot match, or ""

	trigger  []step
	trials   string        // in place of a trigger, patterns for the trials of a sweep, separated by commas
	causes   string        // the violations that it explains, as words of the form PROPERTY or PROPERTY/CODE
	within   time.Duration // longest time from the end of the trigger to a violation; 0 if the damage lasts
	evidence func(sighting) bool
}

// step is one fault of a trigger.
type step struct {
	kinds  string        // the kinds that qualify, as words of the form KIND or KIND/ACTION
	on     faults.Role   // the role of its target; a broker if empty
	during bool          // it begins while the trigger's first fault is active
	after  time.Duration // longest time since the end of the previous step; 0 means any
}

// sighting is a violation after a trigger.
type sighting struct {
	*Run
	Violation
	trigger []Fault
}

// Match returns the bug that explains all the violations, which have one property and cause.
func (r *Run) Match(violations []Violation) (Bug, bool) {
	for _, s := range signatures() {
		if s.system != r.Target.Kind || !s.admitsRelease(r.Version) || len(violations) == 0 || !s.admitsTrial(r.Trial) {
			continue
		}
		if !slices.ContainsFunc(violations, func(v Violation) bool {
			return !lists(s.causes, v.Property, v.Code) || !s.explains(sighting{Run: r, Violation: v}, r.Faults)
		}) {
			return s.Bug, true
		}
	}
	return Bug{}, false
}

// MatchEach is like Match, and also accepts violations that several bugs explain between them. It returns
// nil if one violation matches no bug.
func (r *Run) MatchEach(violations []Violation) (bugs []Bug) {
	if bug, ok := r.Match(violations); ok {
		return []Bug{bug}
	}
	for i := range violations {
		bug, ok := r.Match(violations[i : i+1])
		if !ok {
			return nil
		}
		if !slices.Contains(bugs, bug) {
			bugs = append(bugs, bug)
		}
	}
	return bugs
}

func (s signature) admitsRelease(version string) bool {
	return !systems.Before(version, s.since) && (s.before == "" || systems.Before(version, s.before))
}

// lists reports whether the words have the name alone, or with the qualifier.
func lists(words, name, qualifier string) bool {
	return slices.ContainsFunc(strings.Fields(words), func(word string) bool { return word == name || word == name+"/"+qualifier })
}

// explains reports whether some of the later faults complete the trigger, with the evidence.
func (s signature) explains(seen sighting, later []Fault) bool {
	before := seen.trigger
	if len(before) == len(s.trigger) {
		return (s.within == 0 || seen.At-seen.last().To <= int64(s.within)) && s.evidence(seen)
	}
	for i, f := range later {
		if f.From > seen.At || !s.trigger[len(before)].admits(f, before) {
			continue
		}
		if seen.trigger = append(slices.Clip(before), f); s.explains(seen, later[i+1:]) {
			return true
		}
	}
	return false
}

func (s step) admits(f Fault, before []Fault) bool {
	role, _ := faults.TargetRole(f.Target)
	isListed := lists(s.kinds, string(f.Kind), f.Action) || f.Kind.Spec().Graceful && lists(s.kinds, string(faults.Stop), "")
	return isListed && role == cmp.Or(s.on, faults.Broker) &&
		(!s.during || f.From <= before[0].To) && (s.after == 0 || f.From-before[len(before)-1].To <= int64(s.after))
}

func (s sighting) last() Fault { return s.trigger[len(s.trigger)-1] }

// loggedBy returns the number of brokers that logged a text.
func (s sighting) loggedBy(text string) (brokers int) {
	for _, log := range s.Logs {
		if strings.Contains(log, text) {
			brokers++
		}
	}
	return brokers
}

// inTopicWith reports whether the violation is in a side topic that has all the traits.
func (s sighting) inTopicWith(traits ...string) bool {
	return !slices.ContainsFunc(traits, func(trait string) bool { return !slices.Contains(strings.Fields(s.Traits), trait) })
}

// ackedBetween reports whether the violation's message, if it has one, was acknowledged in a period.
func (s sighting) ackedBetween(from, to int64) bool {
	return s.Acked == 0 || from <= s.Acked && s.Acked <= to
}

// ackedBefore reports whether the violation has a message that was acknowledged before a time.
func (s sighting) ackedBefore(t int64) bool { return s.Acked > 0 && s.Acked < t }
