//det:ring0

package target

import "slices"

// TooOldFor reports whether the target names a release that lacks a value of a setting, and
// returns the first release that has it.
func (t Target) TooOldFor(setting, value string) (since string, tooOld bool) {
	k, _ := Find(t.Kind) // an unknown kind has no settings
	for _, s := range k.Settings {
		if s.Name == setting {
			since = s.Since[value]
		}
	}
	return since, t.isBefore(since)
}

// isBefore reports whether the target names a release before the given one, which may be "".
func (t Target) isBefore(release string) bool {
	own := versionNumbers(t.Version)
	return len(own) > 0 && slices.Compare(own, versionNumbers(release)) < 0
}

// isFrom reports whether the target names the given release or a later one. It is false for "".
func (t Target) isFrom(release string) bool {
	return release != "" && len(versionNumbers(t.Version)) > 0 && !t.isBefore(release)
}

// describeRelease returns a clause that says where the target's release comes from.
func (t Target) describeRelease() string {
	if t.Image != "" {
		return "the image " + t.Image + " holds " + t.Version
	}
	return "target.version is " + t.Version
}
