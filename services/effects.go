package services

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"pestle/history"
	"pestle/internal/form"
)

// This file handles the key application.effects, which is one mapping or a list of named ones.

// Effect is one thing that an application leaves behind for each input. Exactly one of List, Output and
// Calls is set.
type Effect struct {
	Name      string      `json:"name"`              // "" stands for the only effect of a scenario without a list.
	List      []string    `json:"list,omitempty"`    // Command that prints one line for each effect.
	ListIn    string      `json:"list_in,omitempty"` // The Compose service in which List runs, or "".
	Output    string      `json:"output,omitempty"`  // Topic that gets one message for each effect.
	Calls     CallPattern `json:"calls,omitempty"`   // The calls to outside hosts that are the effects.
	Guarantee string      `json:"guarantee"`         // How often an input may have it; see history.EffectsExactlyOnce.
}

const (
	effectsKey = "application.effects"
	maxEffects = 8
)

// withEffectItems returns the application's keys, and those of an item of application.effects.
func withEffectItems(keys []form.Key) []form.Key {
	const at = effectsKey + "[]."
	items := []form.Key{
		{Path: at + "name", Shape: form.Slug, Required: true, About: "The name by which violations refer to this effect, such as invoice or mail."},
		{Path: at + "guarantee", Shape: form.Choice, Choices: guarantees(), About: "How often an input may have this effect. The default is application.guarantee. Beside an effect with a stricter guarantee, one with at-least-once may repeat whatever application.promises says."},
	}
	for _, k := range keys {
		if name, isOfEffect := strings.CutPrefix(k.Path, effectsKey+"."); isOfEffect {
			k.About = "The same as " + k.Path + ", for this effect."
			k.Path = at + name
			items = append(items, k)
		}
	}
	return append(keys, items...)
}

// readEffects stores application.effects. With a list, the application's guarantee becomes the strictest
// of its effects'.
func (a *Application) readEffects(v form.Values) {
	read := func(at string) Effect {
		return Effect{List: v.List(at+".command", nil), ListIn: v.Text(at + ".service"), Output: v.Text(at + ".topic"), Calls: CallPattern(v.Text(at + ".calls"))}
	}
	only := read(effectsKey)
	a.List, a.ListIn, a.Output, a.Calls = only.List, only.ListIn, only.Output, only.Calls
	for i := range v.Count(effectsKey) {
		at := form.Join(effectsKey, strconv.Itoa(i))
		e := read(at)
		e.Name = v.Text(at + ".name")
		e.Guarantee = cmp.Or(v.Text(at+".guarantee"), a.Guarantee)
		a.Effects = append(a.Effects, e)
		a.ListIn = cmp.Or(a.ListIn, e.ListIn)
	}
	a.Guarantee = a.strictestGuarantee()
}

// effects lists the application's effects. a may be nil.
func (a *Application) effects() []Effect {
	switch {
	case a == nil:
		return nil
	case len(a.Effects) > 0:
		return slices.Clone(a.Effects)
	}
	return []Effect{{List: a.List, ListIn: a.ListIn, Output: a.Output, Calls: a.Calls, Guarantee: a.Guarantee}}
}

// Effects lists the effects of the plan's application, whether the scenario has one mapping or a list. In
// an existing cluster, a topic has the same per-run suffix as the workload's topic.
func (p Plan) Effects() []Effect {
	list := p.Application.effects()
	suffix := p.Workload.RunSuffix
	for i, e := range list {
		if e.Output != "" && suffix != "" {
			list[i].Output = e.Output[:min(len(e.Output), form.MaxName-len(suffix))] + suffix
		}
	}
	return list
}

// OutputTopic returns the first topic that holds effects of the plan's application, or "". In
// an existing cluster it has the same per-run suffix as the workload's topic.
func (p Plan) OutputTopic() (topic string) {
	for _, e := range p.Effects() {
		topic = cmp.Or(topic, e.Output)
	}
	return topic
}

// effectKey returns the path of the effect with an index, below the key application.
func (a *Application) effectKey(i int) string {
	if len(a.Effects) == 0 {
		return "effects"
	}
	return "effects." + strconv.Itoa(i)
}

// topicKeys returns the full paths of the keys that name a topic with effects.
func (a *Application) topicKeys() (keys []string) {
	for i, e := range a.effects() {
		if e.Output != "" {
			keys = append(keys, applicationKey+"."+a.effectKey(i)+".topic")
		}
	}
	return keys
}

func (a *Application) strictestGuarantee() string {
	for _, guarantee := range []string{history.EffectsExactlyOnce, history.EffectsOncePerCopy, history.EffectsAtLeastOnce} {
		if slices.ContainsFunc(a.Effects, func(e Effect) bool { return e.Guarantee == guarantee }) {
			return guarantee
		}
	}
	return a.Guarantee
}

// effectsContradiction returns the first invalid key of the application's effects, and a clause that says
// why. topic is the workload's.
func (a *Application) effectsContradiction(topic string) (key, why string) {
	isListed := len(a.Effects) > 0
	beside := Effect{List: a.List, Output: a.Output, Calls: a.Calls}
	switch {
	case isListed && a.Builtin != "":
		return "effects", "is a list, but application.builtin has one effect; write a mapping with the key topic"
	case isListed && beside.kinds() > 0:
		return "effects", "replaces list, output and calls; remove those"
	case len(a.Effects) > maxEffects:
		return "effects", fmt.Sprintf("must have at most %d items", maxEffects)
	}
	all := a.effects()
	for i, e := range all {
		at := a.effectKey(i)
		switch {
		case isListed && !form.ValidSlug(e.Name):
			return at + ".name", fmt.Sprintf("is %.64q; write a name from a-z, 0-9 and -, such as invoice", e.Name)
		case e.kinds() != 1:
			return at, "must have exactly one of the keys command, topic and calls"
		case e.Output == topic && !a.OwnInputs():
			return at + ".topic", fmt.Sprintf("is %.64q; it must be a topic other than workload.topic, which the application reads", e.Output)
		case isListed && !slices.Contains(guarantees(), e.Guarantee):
			return at + ".guarantee", "must be one of " + strings.Join(guarantees(), ", ")
		}
		for _, earlier := range all[:i] {
			if key, why := e.clashWith(earlier); key != "" {
				return at + key, why
			}
		}
	}
	if strictest := a.strictestGuarantee(); a.Guarantee != strictest {
		return "guarantee", "must be " + strictest + ", the strictest guarantee of the effects"
	}
	return "", ""
}

// clashWith returns the key, with its dot, in which an effect equals an earlier one, and a clause about it.
func (e Effect) clashWith(earlier Effect) (key, why string) {
	switch {
	case e.Name == earlier.Name:
		return ".name", "is " + e.Name + ", which is the name of an earlier effect; give each effect a name of its own"
	case e.Output != "" && e.Output == earlier.Output:
		return ".topic", "is also the topic of the effect " + earlier.Name + ", so their messages cannot be told apart; remove one of the two"
	}
	return "", ""
}

// kinds returns in how many ways the effect says where it is.
func (e Effect) kinds() (kinds int) {
	for _, set := range []bool{len(e.List) > 0, e.Output != "", e.Calls != ""} {
		if set {
			kinds++
		}
	}
	return kinds
}

// checkEffectTopics rejects a second topic in an existing cluster, whose name the service could not learn.
func (s scenario) checkEffectTopics() error {
	if keys := s.Application.topicKeys(); len(keys) > 1 && s.Target.Existing {
		return s.Reject(keys[1], "is a second topic, but in an existing cluster each run has new topics, and {output} names only the first; list this effect with a command")
	}
	return nil
}

// describe returns the effect's clause in a timetable.
func (e Effect) describe() string {
	where := fmt.Sprintf("listed by %q", strings.Join(e.List, " "))
	if e.Output != "" {
		where = "in topic " + e.Output
	}
	if e.Calls != "" {
		where = fmt.Sprintf("in the calls %q", e.Calls)
	}
	subject := "effects"
	if e.Name != "" {
		subject = "effect " + e.Name
	}
	return subject + " " + where + ", " + e.Guarantee
}
