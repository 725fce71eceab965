// Package subject describes what a run tested, and what it left out. It holds only data and
// comparisons; campaign.SubjectOf computes a subject from a plan.
//
//	now := campaign.SubjectOf(plan, world)
//	if changes := now.ChangesSince(recorded); len(changes) > 0 {
//		return fmt.Errorf("the results are of another subject: %s", changes)
//	}
//
// # What is hashed
//
//   - A broker that Pestle starts: The program that starts it, and the files that target.flags
//     names.
//   - A service, a client program or a system file: Each command's program, the files that its
//     arguments and variables name, the files of the project that are opened during the run, and
//     the lock files beside or above those, such as uv.lock or requirements.txt. A compiled Python
//     module counts as its source. If a run opens all of plugins/*.py or a similar subdirectory, a
//     new file of that kind counts too.
//   - A command or upgrade fault: Its program, and the files that it names. A campaign takes these
//     from the plans of seeds 1 to 20.
//
// The project is the git checkout. Without git, it is the smallest directory that holds the
// scenario, the files that it names and the working directory. A file is identified by its content
// and its relative path, so the subject is the same in every checkout. Linux does not say which
// process opened a file, so one that another program reads during the run counts too. The file to
// which you redirect Pestle's output never counts. Keep any other log outside the project,
// including one that tee writes.
//
// A compiled program does not open its sources. So if the run used a file that may have been built
// from the project, such as ./billing, Pestle adds all files that git lists. It does the same where
// it cannot observe the run: with Compose, with --world vm, with PYTHONPYCACHEPREFIX, and beyond
// 2,000 opened files. Without git, it then takes all files of the project. The gate ignores edits
// of its own policy.
//
// Pestle cannot tell whether these have changed:
//
//   - The software and configuration of an existing cluster. Pestle sees only the version that it
//     reports during a run.
//   - Installed libraries that change without their lock file.
//   - Files outside the project, code that is cached there, inherited environment variables, and
//     other services.
//   - Private files, which are not hashed: those of target.auth, and those whose name or
//     permissions suggest a secret. Of source code and the files that git tracks, that applies only
//     to very short ones. A private file with settings, such as .env, is hashed without the values
//     whose names mark them as secrets.
//   - A new file beside the scenario or a file that it names, such as a module that shadows
//     another.
//   - Subdirectories, if the project is your home or is shared like /tmp.
//   - What changes during a run and may be its output: a file that git does not track, or that
//     prepare may generate, if it changes in the first run that uses it. The campaign names these
//     parts and stops comparing them.
//
// The gate compares with the present files from the directory in which the campaign was started. It
// takes the first of these that has the scenario:
//
//  1. The same place in the git checkout in which the gate runs.
//  2. The current directory.
//  3. The same place relative to the campaign's directory, or in the checkout that holds the
//     campaign.
//  4. The same absolute path.
//  5. A directory above the campaign, or above the current one.
//
// A campaign of 0.10.0 or earlier has only the second and the last. If none has the scenario, as
// with archived results, the gate warns and checks only the results.
package subject

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"pestle/internal/secret"
)

// Subject is what a run, or all runs of one scenario in a campaign, tested.
type Subject struct {
	Label    string   `json:"label,omitempty"`    // the user's name for it (--subject), such as a commit
	System   string   `json:"system"`             // kind of the system under test
	Version  string   `json:"version,omitempty"`  // its release; "" if that is not known
	Upgrades []string `json:"upgrades,omitempty"` // the releases to which its brokers are upgraded during a run
	Settings []string `json:"settings,omitempty"` // its configuration as name=value, sorted; a name repeats if seeds draw its value
	Parts    []Part   `json:"parts,omitempty"`    // sorted by name
	Gaps     []Gap    `json:"not_tested,omitempty"`

	// Setup is a digest of how the programs under test are started or reached: their commands, flags,
	// variables and addresses. It is missing in the files of release 0.10.0 and earlier.
	Setup string `json:"setup,omitempty"`
	// Plans is a digest of the plans of seeds 1 to 20. Only a campaign has it, from release 0.11.0 on.
	Plans string `json:"plans,omitempty"`

	// Dir is the path from a run's directory to the one in which the user's programs ran.
	Dir string `json:"dir,omitempty"`

	// Unverified names what can change without a change in Parts, as noun phrases.
	Unverified []string `json:"unverified,omitempty"`
	// Rewritten names the parts that changed during runs, which probably write them. They are
	// not compared.
	Rewritten []string `json:"rewritten,omitempty"`
}

// Part is a program, file, directory or image of a subject.
type Part struct {
	Name   string `json:"name"`   // the same on every machine, such as "file app.py" or "program python3"
	Digest string `json:"digest"` // changes with the content, such as a SHA-256 or an image ID

	Installed bool `json:"installed,omitempty"` // it belongs to the machine, not to the user's checkout
	Writable  bool `json:"writable,omitempty"`  // a run may write it, as a build step or a store does
	Observed  bool `json:"observed,omitempty"`  // a run found it, so a subject without it need not differ
}

// AddParts adds the parts whose names are new.
func (s *Subject) AddParts(parts ...Part) {
	for _, p := range parts {
		if i, found := s.findPart(p.Name); !found {
			s.Parts = slices.Insert(slices.Clip(s.Parts), i, p)
		}
	}
}

func (s Subject) findPart(name string) (int, bool) {
	return slices.BinarySearchFunc(s.Parts, name, func(p Part, name string) int { return cmp.Compare(p.Name, name) })
}

// AddUnverified records that Pestle cannot tell whether these things change.
func (s *Subject) AddUnverified(what ...string) { s.Unverified = union(s.Unverified, what) }

// AddRewritten excludes the named parts from comparisons.
func (s *Subject) AddRewritten(names ...string) { s.Rewritten = union(s.Rewritten, names) }

// AddSettings adds settings, each as name=value.
func (s *Subject) AddSettings(settings ...string) { s.Settings = union(s.Settings, settings) }

func union(a, b []string) []string {
	if len(b) == 0 {
		return a
	}
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

// Digest returns 12 hex digits that stand for all parts, or "" if there is none.
func (s Subject) Digest() string {
	var list []byte
	for _, p := range s.Parts {
		if !slices.Contains(s.Rewritten, p.Name) {
			list = fmt.Appendf(list, "%q %q\n", p.Name, p.Digest)
		}
	}
	if list == nil {
		return ""
	}
	return fmt.Sprintf("%.6x", sha256.Sum256(list))
}

// Release returns the system with its version, and those of its upgrades.
func (s Subject) Release() string {
	if s.System == "none" { // the scenario has target: none
		return "no broker"
	}
	text := s.System + " " + cmp.Or(s.Version, "(version unknown)")
	if len(s.Upgrades) > 0 {
		text += ", upgraded to " + strings.Join(s.Upgrades, " and ")
	}
	return text
}

// AddUpgrade records a release to which the brokers are upgraded.
func (s *Subject) AddUpgrade(version string) { s.Upgrades = union(s.Upgrades, []string{version}) }

// HasRelease reports whether the brokers ran a release, before or after an upgrade. The version may
// leave out its last numbers.
func (s Subject) HasRelease(version string) bool {
	return slices.ContainsFunc(append([]string{s.Version}, s.Upgrades...), func(v string) bool { return strings.HasPrefix(v+".", version+".") })
}

// String returns the release, the label and the digest.
func (s Subject) String() string {
	text := s.Release()
	if s.Label != "" {
		text += ", subject " + s.Label
	}
	if digest := s.Digest(); digest != "" {
		text += ", with programs whose hash is " + digest
	}
	return text
}

// Configuration returns the settings, with the values of one name joined as in "acks=1|all".
func (s Subject) Configuration() string {
	text, last := "", ""
	for _, setting := range s.Settings {
		if name, value, _ := strings.Cut(setting, "="); name == last {
			text += "|" + value
		} else {
			text, last = text+", "+setting, name
		}
	}
	return strings.TrimPrefix(text, ", ")
}

// Caveat returns a sentence about the changes that Pestle would not notice, or "".
func (s Subject) Caveat() string {
	list := slices.Clone(s.Unverified)
	if len(s.Rewritten) > 0 {
		list = append(list, "what was written during the runs ("+strings.Join(s.Rewritten, ", ")+")")
	}
	if len(list) == 0 {
		return ""
	}
	return "Pestle cannot tell whether these have changed: " + strings.Join(list, "; ") + "."
}

// AddReportedVersion takes the version that a broker reported, if none is known yet.
func (s *Subject) AddReportedVersion(version string) {
	if s.Version == "" && !strings.HasPrefix(version, "unknown") {
		s.Version = version
	}
}

// HideSecret returns a setting, written name=value, without its value if that may hold a secret.
func HideSecret(setting string) string {
	if secret.MayBeIn(setting) {
		name, _, _ := strings.Cut(setting, "=")
		return name + "=(hidden)"
	}
	return setting
}
