// Package known lists the known bugs of the systems under test, and recognises them in a run.
// A violation matches a bug only if the bug's trigger took effect before it, and the run has the
// bug's evidence. A match never changes a verdict or a fingerprint.
//
//	if bug, ok := run.Match(violations); ok {
//		fmt.Println("known bug", bug)
//	}
//
// # Adding a bug
//
// Give it a row with its name in docs/results/findings.md. Then add its trigger, the violations
// that it causes and its evidence to systems/known/bugs.go. Try the entry with pestle check on a
// run that has the bug. A bug that a sweep finds goes into systems/known/files.go, with patterns
// for its trials. Say in systems/target/triggers.go what the key avoid leaves out for it. A name
// never changes, because policies use it.
//
// # Bugs of older releases
//
// pestle campaign targets/SYSTEM-files --set target.version=VERSION shows these bugs, which the
// latest releases lack:
//
//   - NATS 2.9.25 and 2.11.1: A fault while a stream or consumer is created or updated loses it.
//     With encryption, the server can then panic at every start.
//   - NATS 2.9.25 and 2.11.1: A kill while a consumer's key is written prevents that consumer's
//     creation.
//   - NATS 2.9.25 and 2.11.1: After a failed call in a purge, new messages are not delivered. After
//     a partial write to an encrypted block, later ones are lost.
//   - NATS 2.9.25: After a kill in a stream's deletion, a new stream of that name vanishes or skips
//     messages.
//   - NSQ 1.2.1: A kill between any message's write and the update of the metadata loses it, or
//     delivers damaged messages.
//
// On Redis 6.2.6, some seeds of targets/redis show that it does not sync the directory after a
// rewrite.
package known

import (
	"cmp"
	"slices"
)

// Page is the page of the manual that describes the bugs.
const Page = "docs/results/findings.md"

// Bug is a known bug.
type Bug struct {
	ID      string `json:"id"` // the bug's name, which is stable because gate policies use it
	Title   string `json:"title"`
	URL     string `json:"url,omitempty"` // the upstream report; "" if there is none
	Section string `json:"-"`             // anchor in Page
}

// Link returns the upstream report, or else the section of the manual.
func (b Bug) Link() string { return cmp.Or(b.URL, Page+"#"+b.Section) }

// Switch returns the flag that takes the bug's trigger out of a scenario.
func (b Bug) Switch() string { return "--set avoid=" + b.ID }

// String returns the ID, the title and the link.
func (b Bug) String() string { return b.ID + ": " + b.Title + "; see " + b.Link() }

// IDs lists the known bugs.
func IDs() (ids []string) {
	for _, s := range signatures() {
		if !slices.Contains(ids, s.ID) {
			ids = append(ids, s.ID)
		}
	}
	return ids
}

// Describe returns the bug with an ID, which another release of Pestle may have recorded.
func Describe(id string) Bug {
	for _, s := range signatures() {
		if s.ID == id {
			return s.Bug
		}
	}
	return Bug{ID: id, Title: "not listed by this release of Pestle"}
}

// Covers reports whether a kind of system has known bugs.
func Covers(system string) bool {
	return slices.ContainsFunc(signatures(), func(s signature) bool { return s.system == system })
}
