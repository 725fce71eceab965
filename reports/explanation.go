package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"pestle/checker"
	"pestle/faults"
	"pestle/internal/format"
	"pestle/reports/page"
	"pestle/scenarios"
	"pestle/services/check"
)

// Explanation says what led to one kind of harm in a run. Every output about that harm shows it.
type Explanation struct {
	Property string         `json:"property"`           // name of the violated property
	Code     string         `json:"code"`               // code of the cause of the violation that was examined
	Headline string         `json:"headline,omitempty"` // how a real broker failed, in one sentence
	Hints    []string       `json:"hints,omitempty"`    // the settings that are known to lose messages, each with its remedy
	Doubt    string         `json:"doubt,omitempty"`    // how a limit of the run's disk may have caused the harm
	Suspects []NamedSuspect `json:"suspects,omitempty"` // the faults and episodes that may have done the harm, the most likely first; at most 10
	Unlisted int            `json:"unlisted,omitempty"` // number of further suspects
	Others   []Suspect      `json:"others,omitempty"`   // the faults and episodes that did the same harm elsewhere in the run; each is the only suspect of another violation
	HazardFailures
}

// NamedSuspect is a Suspect with its description.
type NamedSuspect struct {
	Suspect
	Text string `json:"text"` // such as "episode 7: a power loss, with waiting messages"
}

// Anchor returns the URL fragment of the suspect's row on the run's page.
func (s NamedSuspect) Anchor() string { return strings.ReplaceAll(numbered(s.Suspect), " ", "-") }

// Name returns a name such as "episode 7" or "fault 3".
func (s NamedSuspect) Name() string { return numbered(s.Suspect) }

// Likeliest returns the suspects that SuspectText names. x may be nil.
func (x *Explanation) Likeliest() []NamedSuspect {
	if x == nil {
		return nil
	}
	return x.Suspects[:min(len(x.Suspects), few)]
}

// maxSuspects limits Explanation.Suspects.
const maxSuspects = 10

// ExplanationOf returns the explanation of the violations of a property that have some cause, or nil.
// Causes that are ways to notice one harm share an explanation.
func (r Run) ExplanationOf(property, code string) *Explanation {
	for i, x := range r.Explanations {
		if x.Property == property && harmOf(property, x.Code) == harmOf(property, code) {
			return &r.Explanations[i]
		}
	}
	return nil
}

// mainExplanation returns the explanation of the violation that heads the reports, or nil.
func (r Run) mainExplanation(verdict checker.Verdict) *Explanation {
	slug, v, _ := Subject(verdict)
	return r.ExplanationOf(slug, v.Code)
}

// examined is a violation that stands for those with the same harm.
type examined struct {
	property checker.Property
	checker.Violation
}

// examplesOfHarms returns the main violation, and then the first listed one of each other harm.
func examplesOfHarms(verdict checker.Verdict) []examined {
	slug, main, _ := Subject(verdict)
	at := slices.IndexFunc(verdict.Properties, func(p checker.Property) bool { return p.Slug == slug })
	list := []examined{{verdict.Properties[at], main}}
	for _, p := range verdict.Properties {
		for _, v := range p.Violations {
			isSameHarm := func(x examined) bool {
				return x.property.Slug == p.Slug && harmOf(p.Slug, x.Code) == harmOf(p.Slug, v.Code)
			}
			if !slices.ContainsFunc(list, isSameHarm) {
				list = append(list, examined{p, v})
			}
		}
	}
	return slices.DeleteFunc(list, func(x examined) bool { return check.IsProperty(x.property.Slug) })
}

// nameSuspects sets the suspects of an explanation.
func (f *brokerFailure) nameSuspects(x *Explanation) {
	listed := f.suspects[:min(len(f.suspects), maxSuspects)]
	x.Unlisted, x.Others = len(f.suspects)-len(listed), f.otherCulprits()
	for _, s := range listed {
		blow := f.fault(s.Fault)
		text := fmt.Sprintf("fault %d: %s at %s", s.Fault, blow.name(), format.Clock(blow.from-f.origin))
		if episode, found := f.episode(s.Episode); found {
			text = fmt.Sprintf("episode %d: %s", s.Episode, f.asItHappened(s.Episode, episode).Describe())
		}
		x.Suspects = append(x.Suspects, NamedSuspect{s, page.Clip(text)})
	}
}

// asItHappened returns an episode without the planned parts that had no effect.
func (f *brokerFailure) asItHappened(number int, e scenarios.Episode) scenarios.Episode {
	tookEffect := func(ref int) bool {
		return slices.ContainsFunc(f.effective, func(x effectiveFault) bool { return x.ref == ref })
	}
	if e.Impairment != "" && e.Blow != faults.None && !slices.ContainsFunc(impairmentsOf(f.plan, number), tookEffect) {
		e = e.WithoutImpairment()
	}
	return e
}

// otherCulprits returns what did the same harm in other violations, apart from the suspects.
func (f *brokerFailure) otherCulprits() []Suspect {
	isOtherHarm := func(v checker.Violation) bool { return harmOf(f.slug, v.Code) != harmOf(f.slug, f.first.Code) }
	alike := slices.DeleteFunc(slices.Clone(f.listed), isOtherHarm)
	var others []Suspect
	for _, s := range f.watch.Proven(f.slug, alike, f.plan.Faults) {
		if !slices.Contains(f.suspects, s) {
			others = append(others, s)
		}
	}
	slices.SortFunc(others, func(a, b Suspect) int { return cmp.Compare(a.Fault, b.Fault) })
	return others
}

func (f *brokerFailure) episode(number int) (_ scenarios.Episode, found bool) {
	if number < 1 || number > len(f.plan.Episodes) {
		return scenarios.Episode{}, false
	}
	return f.plan.Episodes[number-1], true
}

// fault returns the fault of a suspect.
func (f *brokerFailure) fault(ref int) *effectiveFault {
	return &f.effective[slices.IndexFunc(f.effective, func(x effectiveFault) bool { return x.ref == ref })]
}

// faultsOf returns the fault of a suspect, or all faults of its episode, in their order.
func (f *brokerFailure) faultsOf(s Suspect) []effectiveFault {
	return slices.DeleteFunc(slices.Clone(f.faults), func(x effectiveFault) bool {
		isInEpisode := func(p faults.Fault) bool { return p.Ref == x.ref && p.Episode == s.Episode }
		return x.ref != s.Fault && (s.Episode == 0 || !slices.ContainsFunc(f.plan.Faults, isInEpisode))
	})
}

// SuspectLabel returns "suspect" or "suspects", to go with SuspectText.
func (x *Explanation) SuspectLabel() string {
	if x != nil && len(x.Suspects) > 1 {
		return "suspects"
	}
	return "suspect"
}

// SuspectText names the most likely suspects, and what else did the same harm. It returns "" if there
// are no suspects. x may be nil.
func (x *Explanation) SuspectText() string {
	if x == nil || len(x.Suspects) == 0 {
		return ""
	}
	var names, others []string
	for _, s := range x.Suspects {
		names = append(names, s.Text)
	}
	for _, s := range x.Others {
		others = append(others, fmt.Sprintf("%s (%s)", numbered(s), s.Kind))
	}
	text := names[0]
	if all := len(names) + x.Unlisted; all > 1 {
		text = fmt.Sprintf("one of %d, the most likely first: %s", all, firstFew(names, all, "; "))
	}
	if others != nil {
		text += ". Other violations point to " + firstFew(others, len(others), ", ")
	}
	return text
}

// firstFew joins the first names of a list that has all entries, and counts the rest.
func firstFew(names []string, all int, separator string) string {
	text := strings.Join(names[:min(len(names), few)], separator)
	if all > few {
		text += fmt.Sprintf("%sand %d more", separator, all-few)
	}
	return text
}

// numbered returns a name such as "episode 7" or "fault 3".
func numbered(s Suspect) string {
	if s.Episode != 0 {
		return fmt.Sprintf("episode %d", s.Episode)
	}
	return fmt.Sprintf("fault %d", s.Fault)
}

// Lines returns the suspects and the hints, each as a label and its text. x may be nil.
func (x *Explanation) Lines() (lines [][2]string) {
	if x == nil {
		return nil
	}
	if text := x.SuspectText(); text != "" {
		lines = append(lines, [2]string{x.SuspectLabel(), text})
	}
	for _, hint := range x.Hints {
		lines = append(lines, [2]string{"hint", hint})
	}
	if x.Doubt != "" {
		lines = append(lines, [2]string{"hint", x.Doubt})
	}
	return lines
}

// EpisodeCommand returns the command that replays only the most likely suspect of the run in dir. It
// returns "" unless that suspect is an episode. x may be nil.
func (x *Explanation) EpisodeCommand(dir string) string {
	if x == nil || len(x.Suspects) == 0 || x.Suspects[0].Episode == 0 {
		return ""
	}
	return fmt.Sprintf("%s --only episode-%d", page.ReplayCommand(dir), x.Suspects[0].Episode)
}

// CaveatOf returns the hint that goes with a suggested command if that is an EpisodeCommand, and otherwise "".
func CaveatOf(command string) string {
	if !strings.Contains(command, " --only episode-") {
		return ""
	}
	return "The failure may need more than this episode. Without --only, the command replays the whole run."
}

// NextCommand returns the next step towards a small reproduction of the run in dir, which had real
// processes or containers. x may be nil.
func (x *Explanation) NextCommand(dir string) string {
	return cmp.Or(x.EpisodeCommand(dir), shrinkCommand(dir))
}

func shrinkCommand(dir string) string { return "pestle shrink " + format.QuotedPath(dir) }
