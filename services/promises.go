package services

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"pestle/history"
	"pestle/internal/appnote"
	"pestle/internal/form"
)

// This file handles the scenario keys application.promises and application.dead_letters.

const promisesKey, deadLettersKey = "application.promises", "application.dead_letters"

// DeadLetters says where an application puts the inputs that it gives up. Exactly one field is set.
type DeadLetters struct {
	List  []string `json:"list,omitempty"`  // Command that prints lines with the ids of those inputs.
	Topic string   `json:"topic,omitempty"` // Topic that gets a message for each of them.
}

func promiseKeys() []form.Key {
	return []form.Key{
		{
			Path: promisesKey, Shape: form.Any, Form: "a mapping of classes of faults to lists of promises",
			About: "All that the service promises for a class of faults, as in {crash: [recovery]}. The classes are " + joined(appnote.Classes()) + ". The promises are " + joined(appnote.Promises()) + ". " +
				"A class that is not listed promises no-loss and recovery. Unless it is bad-input, it also promises no-repeat if application.guarantee does. " +
				"Every class also promises application.invariant, unless its list has " + appnote.MayBreakInvariant + ". What is not promised does not fail the run.",
		},
		{Path: deadLettersKey, Shape: form.Map, About: "Where the service puts the inputs that it gives up. Set exactly one of command and topic."},
		{Path: deadLettersKey + ".command", Shape: form.Command, Lo: 1, Hi: form.MaxCommandWords, About: "A command that prints the ids of those inputs. It runs at the end, if an effect is missing."},
		{Path: deadLettersKey + ".topic", Shape: form.Name, About: "A topic to which the service publishes those inputs. Pestle creates and reads it."},
	}
}

func texts[T ~string](list []T) (words []string) {
	for _, each := range list {
		words = append(words, string(each))
	}
	return words
}

func joined[T ~string](list []T) string { return strings.Join(texts(list), ", ") }

func deadLettersOf(v form.Values) *DeadLetters {
	d := DeadLetters{List: v.List(deadLettersKey+".command", nil), Topic: v.Text(deadLettersKey + ".topic")}
	if d.List == nil && d.Topic == "" {
		return nil
	}
	return &d
}

// promises reads the key application.promises. It returns nil if no class is listed.
func (r *reader) promises(n *form.Node) map[string][]string {
	entries, ok := n.Entries()
	if n != nil && !ok {
		r.Fail(promisesKey, "must be a mapping of classes of faults to lists of promises, such as {crash: [recovery]}")
	}
	if len(entries) == 0 {
		return nil
	}
	stated := map[string][]string{}
	for _, e := range entries {
		at := form.Join(promisesKey, e.Name)
		r.Where[at] = e.Where
		if _, repeated := stated[e.Name]; repeated {
			r.Fail(at, "appears twice; remove one of them")
		}
		if _, isList := e.Value.Items(); !isList {
			r.Fail(at, "must be a list of promises, such as [no-loss, recovery], or [] for none")
		}
		stated[e.Name] = r.Words(at, e.Value)
		if why := invalidPromises(e.Name, stated[e.Name]); why != "" {
			r.Fail(at, "%s", why)
		}
	}
	return stated
}

// invalidPromises returns a clause that says what is wrong with the promises for a class, or "".
func invalidPromises(class string, list []string) string {
	classes, promises := texts(appnote.Classes()), append(texts(appnote.Promises()), appnote.MayBreakInvariant)
	if !slices.Contains(classes, class) {
		return fmt.Sprintf("is no class of faults%s allowed: %s", form.OrSemicolon(form.DidYouMean(class, classes)), joined(classes))
	}
	for _, p := range list {
		if !slices.Contains(promises, p) {
			return fmt.Sprintf("has the unknown promise %.64q%s allowed: %s", p, form.OrSemicolon(form.DidYouMean(p, promises)), joined(promises))
		}
	}
	return ""
}

// promisesContradiction returns the first invalid key about promises and dead letters, and a clause
// that says why.
func (a *Application) promisesContradiction(topic string) (key, why string) {
	for _, class := range slices.Sorted(maps.Keys(a.Promises)) {
		if why := invalidPromises(class, a.Promises[class]); why != "" {
			return "promises." + class, why
		}
		if why := a.invariantContradiction(class); why != "" {
			return "promises." + class, why
		}
	}
	holdsEffects := slices.ContainsFunc(a.effects(), func(e Effect) bool { return e.Output == a.DeadLetterTopic() })
	switch d := a.DeadLetters; {
	case d == nil:
	case (len(d.List) == 0) == (d.Topic == ""):
		return "dead_letters", "must have exactly one of the keys command and topic"
	case d.Topic != "" && (d.Topic == topic || holdsEffects):
		return "dead_letters.topic", fmt.Sprintf("is %.64q; it must be a topic other than workload.topic and application.effects.topic", d.Topic)
	}
	return "", ""
}

// checkDeadLetters rejects a dead-letter queue that Pestle cannot read.
func (s scenario) checkDeadLetters() error {
	switch d := s.Application.DeadLetters; {
	case d == nil && s.hasKey(deadLettersKey):
		return s.Reject(deadLettersKey, "must have exactly one of the keys command and topic")
	case d != nil && d.Topic != "" && (s.Target.Existing || s.Target.Absent):
		return s.Reject(deadLettersKey+".topic", "needs a broker that Pestle starts; list the dead letters with %s.command", deadLettersKey)
	}
	return nil
}

// DeadLetterCommand returns the command that lists the application's dead letters, or nil.
func (a *Application) DeadLetterCommand() []string {
	if a.DeadLetters == nil {
		return nil
	}
	return a.DeadLetters.List
}

// DeadLetterTopic returns the topic that holds the application's dead letters, or "". a may be nil.
func (a *Application) DeadLetterTopic() string {
	if a == nil || a.DeadLetters == nil {
		return ""
	}
	return a.DeadLetters.Topic
}

// Promises reports whether the plan's application makes a promise for a class of faults.
func (p Plan) Promises(class appnote.Class, promise appnote.Promise) bool {
	return p.Application.promises(class, promise)
}

// PromisesFor returns all that the plan's application promises for a class of faults, always in one
// order.
func (p Plan) PromisesFor(class appnote.Class) []string {
	return texts(slices.DeleteFunc(appnote.Promises(), func(each appnote.Promise) bool { return !p.Promises(class, each) }))
}

func (a *Application) promises(class appnote.Class, promise appnote.Promise) bool {
	if promise == appnote.Invariant {
		return a.promisesInvariant(class)
	}
	if list, stated := a.Promises[string(class)]; stated {
		return slices.Contains(list, string(promise))
	}
	return a.promisesByDefault(class, promise)
}

func (a *Application) promisesByDefault(class appnote.Class, promise appnote.Promise) bool {
	if promise == appnote.Invariant {
		return len(a.Invariant) > 0
	}
	return promise.ByDefault(class, a.Guarantee != history.EffectsAtLeastOnce)
}

// RepeatsCount reports whether a second delivery can fail the run: the plan's application has an
// invariant, or promises for some class of faults not to repeat an effect.
func (p Plan) RepeatsCount() bool { return p.Application.repeatsCount() || p.HasInvariant() }

func (a *Application) repeatsCount() bool {
	promised := func(class appnote.Class) bool { return a.promises(class, appnote.NoRepeat) }
	return a.Guarantee != history.EffectsAtLeastOnce || slices.ContainsFunc(appnote.Classes(), promised)
}

// relaxedPromises returns an omission for each class that promises less than its default. a may be nil.
func (a *Application) relaxedPromises() (list []Omission) {
	if a == nil {
		return nil
	}
	for _, class := range appnote.Classes() {
		var dropped, all []appnote.Promise
		for _, p := range appnote.Promises() {
			usual, made := a.promisesByDefault(class, p), a.promises(class, p)
			if usual && !made {
				dropped = append(dropped, p)
			}
			if usual || made {
				all = append(all, p)
			}
		}
		if len(dropped) > 0 {
			list = append(list, Omission{
				Name:   "promises-" + string(class),
				Reason: fmt.Sprintf("After %s, the service does not promise %s.", class.Noun(), strings.Join(texts(dropped), " or ")),
				Switch: fmt.Sprintf("--set '%s.%s=[%s]'", promisesKey, class, joined(all)),
			})
		}
	}
	return list
}
