package faults

import (
	"path"
	"slices"
	"strings"

	"pestle/internal/worlds"
)

// Values of Fault.Action for the kind FileDamage, besides ActionDelete. The empty string means
// ActionFlip.
const (
	ActionFlip     = "flip"     // flip one bit
	ActionZero     = "zero"     // overwrite one page with zeros
	ActionTruncate = "truncate" // cut off the end of the file
)

// fileDamage describes the fault that kills a broker and damages its files for good. It is not
// injected if no file matches. It ends when the broker is restarted.
func fileDamage() Spec {
	return Spec{
		Kind:     FileDamage,
		Class:    OfMedia,
		Does:     "the broker is killed, some of its files are damaged permanently, and it is restarted",
		Imitates: "a failing disk, a repair of the file system, or an incomplete restore",
		Survives: "the other brokers lose no acknowledged message; the damaged one may repair itself or refuse to run",
		ForIs:    "the time between the process's exit and its restart",
		MaxFor:   10 * minute,
		Params: []Param{
			{Name: "files", Unit: NoNumber, Is: "a pattern for the end of the files' paths, such as msgs/*.blk; the default is every file", Optional: true},
			{Name: "action", Unit: NoNumber, Is: "the damage: flip (one bit, the default), zero (4 KiB), truncate or delete", Optional: true},
			{Name: "count", Is: "how many times a matching file is picked and damaged; the default is 1", Min: 1, Max: 1000, Optional: true},
		},
		Worlds: worlds.With(worlds.DiskFaultsInAnySystem),
		Roles:  brokersOnly(),

		Ends:      true,
		TakesAway: true,
	}
}

// MatchesFile reports whether Fault.Files selects the file with the given slash-separated path.
func (f Fault) MatchesFile(name string) bool {
	parts := strings.Split(name, "/")
	return f.Files == "" || slices.ContainsFunc(strings.Split(f.Files, "|"), func(pattern string) bool {
		end := parts[max(0, len(parts)-1-strings.Count(pattern, "/")):]
		matched, _ := path.Match(pattern, strings.Join(end, "/")) // validFiles has checked the pattern
		return matched
	})
}

// validFiles reports whether a value of Fault.Files is well-formed.
func validFiles(files string) bool {
	return !slices.ContainsFunc(strings.Split(files, "|"), func(pattern string) bool {
		_, err := path.Match(pattern, "")
		return err != nil || slices.ContainsFunc(strings.Split(pattern, "/"), func(part string) bool {
			return part == "" || part == "." || part == ".."
		})
	})
}
