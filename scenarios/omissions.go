//det:ring0

package scenarios

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"pestle/faults"
	"pestle/internal/form"
	"pestle/internal/gap"
)

// This file handles what a scenario knowingly does not test: the keys omits and restore, and
// the key otherwise of a power loss. Plans record each omission, so that verdicts can name it.

// Omission is a known trigger of failures that a plan leaves out.
type Omission struct {
	Name   string `json:"name"`   // Name of the trigger.
	Reason string `json:"reason"` // What is left out, and why.
	Switch string `json:"switch"` // Command-line flags or an instruction that puts the trigger back.
	// Restores lists the keys that Switch changes, as path=value in alphabetical order.
	Restores []string `json:"restores,omitempty"`
	// Unsupported reports that the world or the image cannot provide what is left out.
	Unsupported bool `json:"unsupported,omitempty"`
}

// Gap returns the omission as a gap. An entry of the key omits has keys that restore it. A power
// loss without such keys was replaced, because it was not possible.
func (o Omission) Gap() gap.Gap {
	cause := gap.Omitted
	if o.Unsupported {
		cause = gap.Unsupported
	}
	if o.Name == string(faults.PowerLoss) && o.Restores == nil {
		cause = gap.Replaced
	}
	if cause == gap.Replaced && o.Switch == forLackOfRoot().Switch { // the user may be root without its capabilities
		o.Switch += " (in a container, with --privileged)"
	}
	return gap.New(cause, o.Name, o.Reason).WithSwitch(o.Switch)
}

const (
	omitsKey, restoreKey = "omits", "restore"

	// everyTrigger is the value of the keys restore and avoid that selects every entry.
	everyTrigger = "all"

	maxOmissions = 32
	maxReason    = 500 // bytes
)

func omissionKeys() []form.Key {
	return append([]form.Key{
		{Path: omitsKey, Shape: form.List, Hi: maxOmissions, About: "Known triggers of failures that the scenario leaves out. The plan and the verdict name each one, unless the key restore puts it back."},
		{Path: "omits[].name", Shape: form.Slug, Required: true, About: "The name of the trigger, for the key restore."},
		{Path: "omits[].reason", Shape: form.Text, Hi: maxReason, Required: true, About: "What is left out and why, in full sentences. If they name known bugs in parentheses, the key avoid leaves out nothing more for those."},
		{Path: "omits[].restores", Shape: form.Any, Form: "a mapping of key paths to single values", About: "The keys that put the trigger back, with paths as for --set, such as faults.crash.chance: 100%. A --set flag overrides them. An entry needs this key or episodes."},
		omittedPartsKey(omitsKey),
		{Path: restoreKey, Shape: form.Slugs, Hi: maxOmissions, About: "The entries of omits to put back, or all. This key is meant for --set."},
	}, avoidanceKeys()...)
}

// switchTriggers changes the keys that the selected entries of avoidable and omits list. It runs
// before the file is validated, and leaves values of the wrong shape for that step to report.
func switchTriggers(root *form.Node) error {
	return firstError(applySelected(root, avoidKey, avoidableKey, "sets"), applySelected(root, restoreKey, omitsKey, "restores"))
}

// applySelected applies the changes of those entries of a list that the selector names.
func applySelected(root *form.Node, selector, list, changesKey string) error {
	selected, isList := root.At(selector).Items()
	if !isList {
		selected = []*form.Node{root.At(selector)}
	}
	omissions, _ := root.At(list).Items()
	var skipped, conditions commaList
	for _, o := range omissions {
		name, _ := o.At("name").Scalar()
		reason, _ := o.At("reason").Scalar()
		selects := func(n *form.Node) bool {
			word, isWord := n.Scalar()
			return isWord && selectsEntry(word, name, reason)
		}
		if !slices.ContainsFunc(selected, selects) {
			continue
		}
		changes, _ := o.At(changesKey).Entries()
		for _, c := range changes {
			if _, single := c.Value.Scalar(); !single && list == omitsKey || selectsOmissions(c.Name) {
				continue
			}
			if c.Name == filesSkipKey && list == avoidableKey {
				c.Value = skipped.add(c.Value)
			}
			if c.Name == topicsWithKey && list == avoidableKey {
				c.Value = conditions.add(c.Value)
			}
			if err := form.Override(root, c.Name, c.Value); err != nil {
				return err
			}
		}
	}
	return nil
}

// commaList collects the values of a key that add up over the entries of avoidable.
type commaList []string

// add returns one value with the items of this entry and of the earlier ones.
func (p *commaList) add(value *form.Node) *form.Node {
	text, isScalar := value.Scalar()
	if !isScalar { // the validation reports it
		return value
	}
	*p = append(*p, text)
	return value.WithText(strings.Join(*p, ", "))
}

// selectsOmissions reports whether a path, or a setting written path=value, is within the key
// omits, restore, avoidable or avoid.
func selectsOmissions(path string) bool {
	if end := strings.IndexAny(path, ".="); end >= 0 {
		path = path[:end]
	}
	return path == omitsKey || path == restoreKey || path == avoidableKey || path == avoidKey
}

// bindOmissions returns the entries of omits that the key restore does not put back.
func bindOmissions(v form.Values, root *form.Node) (left []Omission, err error) {
	r, restored := newReader(v), v.List(restoreKey, nil)
	names := []string{everyTrigger}
	items, _ := root.At(omitsKey).Items()
	for i, item := range items {
		at := form.Join(omitsKey, strconv.Itoa(i))
		o := Omission{Name: v.Text(at + ".name"), Reason: v.Text(at + ".reason")}
		o.Switch = "--set " + restoreKey + "=" + o.Name
		if slices.Contains(names, o.Name) {
			r.Fail(at+".name", "is %s, which is reserved or already in use; choose another name", o.Name)
		}
		names = append(names, o.Name)
		changes := r.Mapping(at+".restores", item.At("restores"))
		if len(changes)+len(r.List(at+"."+episodesKey, nil)) == 0 {
			r.Fail(at+".restores", "is empty; list the keys that put the trigger back, or name the omitted parts under episodes")
		}
		for _, path := range slices.Sorted(maps.Keys(changes)) {
			if selectsOmissions(path) {
				r.Fail(at+".restores", "cannot change %.64s; list the keys that put the trigger back", path)
			}
			o.Restores = append(o.Restores, path+"="+changes[path])
		}
		if !slices.Contains(restored, o.Name) && !slices.Contains(restored, everyTrigger) {
			left = append(left, o)
		}
	}
	for _, name := range restored {
		if !slices.Contains(names, name) {
			r.Fail(restoreKey, "names %q, which the scenario does not omit%s allowed: %s", name, form.OrSemicolon(form.DidYouMean(name, names)), strings.Join(names, ", "))
		}
	}
	return left, r.Err
}

// withFallbacks returns the scenario with kills in place of the power losses that allow it, and
// with an omission that says so, if the power cannot be cut where the scenario runs.
func (s Scenario) withFallbacks() Scenario {
	o := Omission{Name: string(faults.PowerLoss)}
	found := s.siteIn(s.selectedWorld()).obstacleTo(onAnyBroker(faults.PowerLoss), ofExistingCluster|ofPermission|ofRoot)
	switch {
	case found == nil:
		return s
	case found.cause == ofExistingCluster:
		o.Reason, o.Switch = "Pestle cannot cut the power of an existing cluster", found.remedy
	case found.cause == ofPermission:
		o.Reason, o.Switch = "compose.allow does not permit a power loss", allowPowerLoss
	default:
		o.Reason, o.Switch = "A power loss needs root", found.remedy
	}
	o.Reason += ", so kills take its place. A kill does not test that writes are synced."
	if !slices.ContainsFunc(s.faults, faultLine.canFallBack) {
		return s
	}
	s.faults, s.knownOmissions = slices.Clone(s.faults), append(slices.Clone(s.knownOmissions), o)
	for i, f := range s.faults {
		if f.canFallBack() {
			s.faults[i].kind, s.faults[i].otherwise, s.faults[i].admin.model = f.otherwise, "", ""
		}
	}
	return s
}

// canFallBack reports whether f is a power loss that another fault may replace.
func (f faultLine) canFallBack() bool { return isPowerLoss(f) && f.otherwise != "" }

// checkFallback rejects the key otherwise on a fault that is not a power loss.
func (s Scenario) checkFallback(f faultLine) error {
	if kind := s.file.Text(f.path + ".kind"); f.otherwise != "" && kind != string(faults.PowerLoss) {
		return s.contradiction(f.path+".otherwise", "applies only to a power-loss fault, not to a %s fault", kind)
	}
	return nil
}

// validateOmissions checks the omissions of a plan.
func (p Plan) validateOmissions() error {
	for _, o := range p.Omissions {
		if !form.ValidSlug(o.Name) || o.Reason == "" || len(o.Reason) > maxReason {
			return fmt.Errorf("omission %.64q needs a name from a-z, 0-9 and -, and a reason of 1 to %d bytes", o.Name, maxReason)
		}
	}
	return nil
}
