package archive

import (
	"database/sql"
	"maps"
	"slices"
	"strings"

	"pestle/campaign/result"
	"pestle/reports/subject"
)

// This file keeps a weakened scenario from resolving a finding.

// tested is what a campaign tested with one scenario. Unknown fields are empty.
type tested struct {
	whole   *subject.Subject // nil if it is unknown; set only during an import
	subject string
	recipe  string // changes with the scenario's file, and with the faults that were replaced
	faults  string // the kinds of fault that took effect, alone and on each role, each followed by a comma
}

// noFaults is tested.faults if no fault took effect.
const noFaults = ","

func newTested(scenario, fileHash string, s *subject.Subject, records []result.Record) tested {
	t := tested{whole: s, recipe: fileHash}
	if s != nil {
		t.subject, t.recipe = s.String(), fileHash+strings.Join(s.Replaced(), ",")
	}
	effective := map[string]bool{}
	for _, r := range records {
		if r.Scenario != scenario {
			continue
		}
		for _, f := range r.Faults {
			if f.Effective > 0 {
				effective[f.Kind] = true
			}
		}
		if r.FileTrial != nil {
			effective[sweptFiles] = true
		}
		for name := range r.FaultsByRole {
			effective[name] = true
		}
	}
	t.faults = strings.Join(slices.Sorted(maps.Keys(effective)), ",") + noFaults
	return t
}

func (t importedDir) writeTested(tx *sql.Tx, campaign int64) error {
	for scenario, s := range t.tested {
		if _, err := tx.Exec("INSERT OR REPLACE INTO tested VALUES (?, ?, ?, ?, ?)", campaign, scenario, s.subject, s.recipe, s.faults); err != nil {
			return err
		}
		if err := insertJSON(tx, "INSERT OR REPLACE INTO subject VALUES (?, ?, ?)", s.whole, campaign, scenario); err != nil {
			return err
		}
	}
	return t.writeFigures(tx, campaign)
}

// faults returns the faults that took effect in the round, and whether they are known.
func (r *round) faults() (names []string, known bool) {
	for i, one := range r.runs {
		if i == 0 || one.campaign != r.runs[i-1].campaign {
			names = append(names, strings.FieldsFunc(one.tested.faults, func(c rune) bool { return c == ',' })...)
			known = known || one.tested.faults != ""
		}
	}
	slices.Sort(names)
	return slices.Compact(names), known
}

// editedSince reports whether the round ran another scenario than an earlier one. Without the
// hashes of their files, it looks for a seed that one build expanded to two plans.
func (r *round) editedSince(earlier *round) bool {
	if now, was := r.runs[0].tested.recipe, earlier.runs[0].tested.recipe; now != "" && was != "" {
		return now != was
	}
	plan := func(r run) string { hash, _, _ := strings.Cut(r.inputs, "/"); return hash }
	before := map[int64]run{}
	for _, o := range earlier.runs {
		before[o.seed] = o
	}
	return slices.ContainsFunc(r.runs, func(now run) bool {
		was, ok := before[now.seed]
		return ok && was.build == now.build && plan(was) != plan(now)
	})
}

// dir returns the directory of the round's first campaign.
func (r *round) dir() string { return r.runs[0].part.Dir }

func (r *round) subject() string { return r.runs[0].tested.subject }

// differenceFrom names what the round tested instead of what another one did, or returns "".
func (r *round) differenceFrom(other *round) string {
	areSubjectsKnown := r.subject() != "" && other.subject() != ""
	switch {
	case r.editedSince(other):
		return "another version of the scenario"
	case areSubjectsKnown && r.subject() != other.subject():
		return r.subject()
	}
	return ""
}

// changeSince describes how the round differs from the last one with a finding. Its runs are void as
// evidence if it lacks some of that round's faults, or if the newest round has undone the change.
func (r *round) changeSince(failed, newest *round) (note string, isVoid bool) {
	const notClean = ", so its runs do not count as clean"
	difference := r.differenceFrom(failed)
	switch {
	case r.isShorterSweepThan(failed):
		return r.dir() + " tried only a part of the sweep" + notClean, true
	case difference == "":
		return "", false
	case newest.differenceFrom(failed) == "" && newest.differenceFrom(r) != "":
		return r.dir() + " tested " + difference + ", and that change was undone" + notClean, true
	case !r.editedSince(failed):
		return "the subject changed from " + failed.subject() + " to " + r.subject(), false
	}
	have, known := r.faults()
	onRole := func(name string) bool { return strings.Contains(name, " ") }
	missing, _ := failed.faults()
	missing = slices.DeleteFunc(missing, func(name string) bool {
		kind, _, _ := strings.Cut(name, " ")
		return slices.Contains(have, name) || onRole(name) && (!slices.Contains(have, kind) || !slices.ContainsFunc(have, onRole))
	})
	if !known || len(missing) == 0 {
		return "the scenario changed before " + r.dir() + ", so check that it can still show the finding", false
	}
	return "the faults changed: " + r.dir() + " had no " + strings.Join(missing, " or ") + notClean, true
}

// sweptFiles stands among the faults of a sweep of file operations.
const sweptFiles = "file-sweep"

// isShorterSweepThan reports whether a sweep has probably stopped before the trials that failed in another.
func (r *round) isShorterSweepThan(failed *round) bool {
	const usualShare = 0.9 // two whole sweeps learn slightly different points
	return strings.Contains(r.runs[0].tested.faults, sweptFiles) && float64(len(r.runs)) < usualShare*float64(len(failed.runs))
}
