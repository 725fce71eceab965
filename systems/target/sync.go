//det:ring0

package target

import (
	"strconv"
	"strings"
)

// CannotSync reports whether a setting asks for synced writes where they are available, and
// the target's release is too old for them.
func (t Target) CannotSync() (Refusal, bool) {
	k, _ := Find(t.Kind) // an unknown kind has no settings
	for _, s := range k.Settings {
		value := t.Settings[s.Name]
		if since := s.SyncsSince[value]; t.isBefore(since) {
			return bySetting(s, value, "releases before "+since+" cannot sync every write"), true
		}
	}
	return Refusal{}, false
}

// versionNumbers returns the numbers with which a version begins.
func versionNumbers(version string) (list []int) {
	for part := range strings.SplitSeq(version, ".") {
		n, err := strconv.Atoi(part)
		if err != nil {
			break
		}
		list = append(list, n)
	}
	return list
}
