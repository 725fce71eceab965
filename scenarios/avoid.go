//det:ring0

package scenarios

import (
	"slices"
	"strconv"
	"strings"

	"pestle/faults"
	"pestle/internal/form"
)

// This file handles the known triggers that a scenario tests unless it is asked not to: the keys
// avoidable and avoid. An avoided trigger becomes an Omission.

const avoidableKey, avoidKey = "avoidable", "avoid"

func avoidanceKeys() []form.Key {
	return []form.Key{
		{Path: avoidableKey, Shape: form.List, Hi: maxOmissions, About: "Known triggers of failures that the scenario tests, unless the key avoid leaves them out."},
		{Path: "avoidable[].name", Shape: form.Slug, Required: true, About: "The name of the trigger, for the key avoid."},
		{Path: "avoidable[].reason", Shape: form.Text, Hi: maxReason, Required: true, About: "What is then left out and why, in full sentences. If they name known bugs in parentheses, the entry replaces Pestle's own way to avoid those."},
		{Path: "avoidable[].groups", Shape: form.Slugs, Hi: maxOmissions, About: "The fault groups that no seed then runs."},
		{Path: "avoidable[].sets", Shape: form.Any, Form: "a mapping of key paths to values", About: "The keys that take the trigger out, with paths as for --set. A --set flag overrides them. The patterns of files.skip and the conditions of workload.topics_with add up over the entries."},
		omittedPartsKey(avoidableKey),
		{Path: avoidKey, Shape: form.Slugs, Hi: maxOmissions, About: "The triggers to leave out: entries of avoidable, known bugs of the system, or all, which every scenario accepts. The plan and the verdict name each one. This key is meant for --set."},
	}
}

// withAvoidance validates the entries of avoidable, and returns the scenario with an omission for
// each one that the key avoid selects.
func (s Scenario) withAvoidance(root *form.Node) (Scenario, error) {
	r, avoided := newReader(s.file), s.file.List(avoidKey, nil)
	names, taken := []string{everyTrigger}, []string{string(faults.PowerLoss)}
	for i := range r.Count(omitsKey) {
		taken = append(taken, r.Text(form.Join(omitsKey, strconv.Itoa(i))+".name"))
	}
	items, _ := root.At(avoidableKey).Items()
	for i, item := range items {
		at := form.Join(avoidableKey, strconv.Itoa(i))
		name := r.Text(at + ".name")
		if slices.Contains(names, name) || slices.Contains(taken, name) {
			r.Fail(at+".name", "is %s, which is reserved or already in use; choose another name", name)
		}
		names = append(names, name)
		r.checkAvoidable(at, item.At("sets"))
		if !slices.ContainsFunc(avoided, func(word string) bool { return selectsEntry(word, name, r.Text(at+".reason")) }) {
			continue
		}
		for _, group := range r.List(at+".groups", nil) {
			if !slices.Contains(s.groups(), group) {
				r.Fail(at+".groups", "include %q, but no entry of faults belongs to that group", group)
			} else if slices.Contains(r.List("groups", nil), group) {
				r.Fail("groups", "include %s, which is left out to avoid %s; remove it, or change the key avoid", group, name)
			}
			s.avoidedGroups = append(s.avoidedGroups, group)
		}
		s.knownOmissions = append(s.knownOmissions, avoidedOmission(name, r.Text(at+".reason")))
	}
	names = distinct(append(names, s.knownBugs()...))
	for _, name := range without(avoided, names...) {
		r.Fail(avoidKey, "names %q, which is no known bug of the system and no entry of avoidable%s allowed: %s", name, form.OrSemicolon(form.DidYouMean(name, names)), strings.Join(names, ", "))
	}
	return s, r.Err
}

// selectsEntry reports whether a word of the key avoid stands for an entry of avoidable.
func selectsEntry(word, name, reason string) bool {
	return word == name || word == everyTrigger || namesBug(reason, word)
}

func avoidedOmission(name, reason string) Omission {
	return Omission{Name: name, Reason: reason, Switch: "run without the key " + avoidKey}
}

// checkAvoidable checks that an entry of avoidable says how its trigger is avoided.
func (r *systemReader) checkAvoidable(at string, sets *form.Node) {
	changes, isMapping := sets.Entries()
	if sets != nil && !isMapping {
		r.Fail(at+".sets", "must be a mapping of key paths to values")
	} else if len(changes)+len(r.List(at+".groups", nil))+len(r.List(at+"."+episodesKey, nil)) == 0 {
		r.Fail(at, "changes nothing; give it the key groups, episodes or sets")
	}
	for _, c := range changes {
		if selectsOmissions(c.Name) {
			r.Fail(at+".sets", "cannot change %.64s; list the keys that take the trigger out", c.Name)
		}
	}
}
