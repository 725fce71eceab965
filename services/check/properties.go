package check

import (
	"slices"

	"pestle/internal/appnote"
)

// The names (slugs) of the properties of a service.
const (
	NoLostEffects        = "no-lost-effects"
	NoRepeatedEffects    = "no-repeated-effects"
	NoPhantomEffects     = "no-phantom-effects"
	EffectOrder          = "effect-order"
	ApplicationProgress  = "application-progress"
	ApplicationInvariant = "application-invariant"
)

// Property is all that a property of a service publishes. The texts are those of checker.Entry.
type Property struct {
	Slug       string
	IsLiveness bool
	ByClass    bool // a cause has a fingerprint of its own after each class of faults

	Statement, Needs, Exemptions, Headline string

	Causes   []Cause   // a new one is appended
	Counters []Counter // the most informative one comes first

	result func(*application) Result
}

// Cause is one way in which a property can be violated. Only Text may change between releases.
type Cause struct{ Code, Fingerprint, Text string }

// Counter is a coverage counter. Label follows its number, or Singular if that is 1.
type Counter struct{ Code, Label, Singular string }

// Properties returns the properties of a service, in the order of a verdict. Each is declared in the file of its check.
func Properties() []Property {
	return []Property{
		declareNoLostEffects(), declareNoRepeatedEffects(), declareNoPhantomEffects(),
		declareEffectOrder(), declareApplicationProgress(), declareApplicationInvariant(),
	}
}

// IsProperty reports whether a property is about a service.
func IsProperty(slug string) bool {
	return slices.Contains([]string{NoLostEffects, NoRepeatedEffects, NoPhantomEffects, EffectOrder, ApplicationProgress, ApplicationInvariant}, slug)
}

// ClassesOf returns the classes of faults that the violations of a property can have.
func ClassesOf(slug string) (classes []string) {
	if !slices.ContainsFunc(Properties(), func(p Property) bool { return p.Slug == slug && p.ByClass }) {
		return nil
	}
	for _, class := range appnote.Classes() {
		classes = append(classes, string(class))
	}
	return classes
}

// ClassNoun returns a noun phrase for any fault of a class.
func ClassNoun(class string) string {
	if appnote.Class(class) == appnote.Crash { // The class also has the holds and races.
		return "a crash or stall"
	}
	return appnote.Class(class).Noun()
}

// describe returns the description of the cause with a code.
func describe(code string) string {
	for _, p := range Properties() {
		for _, c := range p.Causes {
			if c.Code == code {
				return c.Text
			}
		}
	}
	return code
}
