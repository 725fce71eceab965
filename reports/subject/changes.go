package subject

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Change is one difference between two subjects.
type Change struct {
	// Part is the part that differs, and its Digest is the new one. The label and the version
	// are treated as parts.
	Part
	Was string // the old digest; "" for a part that was added
}

// The names of the changes that are not about a part.
const (
	LabelChange   = "the label (--subject)"
	VersionChange = "the system's version"
)

// Modified reports whether both subjects have the part.
func (c Change) Modified() bool { return c.Was != "" && c.Digest != "" }

// String returns the change as a clause.
func (c Change) String() string {
	switch {
	case c.Name == LabelChange || c.Name == VersionChange:
		return fmt.Sprintf("%s changed from %s to %s", c.Name, cmp.Or(c.Was, "none"), cmp.Or(c.Digest, "none"))
	case c.Was == "":
		return c.Name + " was added"
	case c.Digest == "":
		return c.Name + " is gone"
	}
	return c.Name + " changed"
}

// Changes is a list of differences.
type Changes []Change

// String names the first few changes.
func (list Changes) String() string {
	const shown = 3
	var clauses []string
	for _, c := range list[:min(len(list), shown)] {
		clauses = append(clauses, c.String())
	}
	if len(list) > shown {
		clauses = append(clauses, fmt.Sprintf("and %d more", len(list)-shown))
	}
	return strings.Join(clauses, ", ")
}

// ChangesSince compares the label, the version and the parts. It skips a version that either
// subject does not know, the parts that runs have rewritten, and those that only the runs of one subject have used.
func (s Subject) ChangesSince(old Subject) (list Changes) {
	if s.Label != old.Label {
		list = append(list, Change{Part{Name: LabelChange, Digest: s.Label}, old.Label})
	}
	if s.Version != old.Version && s.Version != "" && old.Version != "" {
		list = append(list, Change{Part{Name: VersionChange, Digest: s.Version, Installed: true}, old.Version})
	}
	for _, p := range old.Parts {
		c := Change{p, p.Digest}
		c.Digest = ""
		if i, found := s.findPart(p.Name); found {
			c.Digest = s.Parts[i].Digest
		} else if p.Observed {
			continue
		}
		if c.Digest != c.Was {
			list = append(list, c)
		}
	}
	for _, p := range s.Parts {
		if _, found := old.findPart(p.Name); !found && !p.Observed {
			list = append(list, Change{Part: p})
		}
	}
	return slices.DeleteFunc(list, func(c Change) bool {
		return slices.Contains(s.Rewritten, c.Name) || slices.Contains(old.Rewritten, c.Name)
	})
}

// SettingsChangedSince compares the kind of system and its settings.
func (s Subject) SettingsChangedSince(old Subject) (list Changes) {
	if s.System != old.System {
		return Changes{{Part{Name: "the system", Digest: s.System}, old.System}}
	}
	now, was := s.settingValues(), old.settingValues()
	for _, name := range union(slices.Sorted(maps.Keys(now)), slices.Sorted(maps.Keys(was))) {
		if now[name] != was[name] {
			list = append(list, Change{Part{Name: "the setting " + name, Digest: now[name]}, was[name]})
		}
	}
	return list
}

func (s Subject) settingValues() map[string]string {
	values := map[string]string{}
	var hidden []string
	for _, setting := range s.Settings {
		hidden = append(hidden, HideSecret(setting)) // an earlier release may have recognised fewer secrets
	}
	for _, setting := range union(nil, hidden) {
		name, value, _ := strings.Cut(setting, "=")
		values[name] += value + "\n"
	}
	return values
}
