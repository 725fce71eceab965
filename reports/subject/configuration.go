package subject

import (
	"slices"
	"strings"
)

// This file decides whether what the runs of one subject have shown is evidence for another.

// FaultOwner starts the name of each file that only a fault's command names.
const FaultOwner = "fault "

// HasProgramsOf reports whether s ran the same programs, release and configuration file as other, and was
// upgraded to no release that other lacks. What only a fault or one of the machines has does not matter.
func (s Subject) HasProgramsOf(other Subject) bool {
	isOtherRelease := func(version string) bool {
		return version != other.Version && !slices.Contains(other.Upgrades, version)
	}
	matters := func(c Change) bool { return !strings.HasPrefix(c.Name, FaultOwner) && (c.Modified() || !c.Installed) }
	return s.System == other.System && !slices.ContainsFunc(s.Upgrades, isOtherRelease) && !slices.ContainsFunc(s.ChangesSince(other), matters)
}

// HasSettingsOf reports whether each run of s was set up as a run of other may be. If the seeds of other
// draw a setting, s may have any of its values.
func (s Subject) HasSettingsOf(other Subject) bool {
	isForeign := func(setting string) bool { return !slices.Contains(other.Settings, setting) }
	sameNames := len(s.settingValues()) == len(other.settingValues())
	return s.Setup == other.Setup && sameNames && !slices.ContainsFunc(s.Settings, isForeign)
}
