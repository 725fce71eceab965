package campaign

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"pestle/campaign/internal/programs"
	"pestle/internal/format"
	"pestle/reports/subject"
	"pestle/scenarios"
)

// This file finds the files of a stored plan in another checkout.

// Relocate points a stored plan at this machine's copy of the user's files. It changes what the plan
// points to. dir is the directory of the run, and tested is its subject, which may be nil. The notes
// say what was moved and what is missing. The error names the files if none was found.
func Relocate(plan *scenarios.Plan, dir string, tested *subject.Subject) (notes []string, err error) {
	if tested == nil {
		tested = &subject.Subject{}
	}
	run, err := filepath.Abs(dir)
	if err != nil {
		return nil, fmt.Errorf("resolve %s: %w", dir, err)
	}
	places := workplacesOf(*plan)
	finder := checkoutFinder{run: run}
	if tested.Dir != "" && len(places) > 0 {
		finder.was, finder.now = *places[0].dir, filepath.Join(run, tested.Dir)
	}
	for i, w := range places {
		needed := w.neededFiles(*plan, *tested)
		found := finder.find(*w.dir, slices.Concat(needed, w.words(needed)))
		missing := missingIn(found, needed)
		if found == "" || len(needed) > 0 && len(missing) == len(needed) {
			return nil, fmt.Errorf("the run needs %s from %s, which this machine lacks; replay it from a checkout that has these files", listFiles(needed), *w.dir)
		}
		if i == 0 {
			finder.was, finder.now = *w.dir, found
		}
		if found != *w.dir {
			notes = append(notes, "The run's programs were in "+*w.dir+". The replay uses those in "+found+".")
		}
		if len(missing) > 0 {
			notes = append(notes, "The run also used "+listFiles(missing)+", which "+found+" lacks.")
		}
		*w.dir = found
	}
	for _, path := range filesOf(plan) {
		name := []string{filepath.Base(*path)}
		if !filepath.IsAbs(*path) || missingIn(filepath.Dir(*path), name) == nil {
			continue
		}
		if found := finder.find(filepath.Dir(*path), name); found != "" && missingIn(found, name) == nil {
			*path = filepath.Join(found, name[0])
		}
	}
	return slices.Compact(notes), nil
}

// NeededFiles returns the user's files that a run has used, as paths from the directories of its programs.
func NeededFiles(plan scenarios.Plan, tested subject.Subject) (files []string) {
	for _, w := range workplacesOf(plan) {
		files = append(files, w.neededFiles(plan, tested)...)
	}
	slices.Sort(files)
	return slices.Compact(files)
}

// filesOf returns the single files that a plan names by their paths.
func filesOf(plan *scenarios.Plan) []*string {
	paths := []*string{&plan.Target.Program}
	if a := plan.Target.Auth; a != nil {
		paths = append(paths, &a.PasswordFile, &a.TokenFile, &a.CredentialsFile, &a.CA, &a.Cert, &a.Key)
	}
	for i := range plan.Faults {
		paths = append(paths, &plan.Faults[i].Program)
	}
	return paths
}

func (w workplace) neededFiles(plan scenarios.Plan, tested subject.Subject) (files []string) {
	if plan.Compose != nil {
		files = slices.Clone(plan.Compose.Files)
	}
	for _, p := range tested.Parts {
		file, ok := programs.FileOf(p, w.owner)
		if ok && !filepath.IsAbs(file) && !slices.Contains(tested.Rewritten, p.Name) && !slices.Contains(files, file) {
			files = append(files, file)
		}
	}
	return files
}

// words returns the relative paths that the commands may name, for a run that has recorded no file.
func (w workplace) words(recorded []string) (words []string) {
	if len(recorded) > 0 {
		return nil
	}
	for _, argument := range slices.Concat(w.commands...) {
		words = append(words, programs.WordsOf(argument)...)
	}
	return slices.DeleteFunc(words, filepath.IsAbs)
}

func missingIn(dir string, files []string) (missing []string) {
	for _, file := range files {
		path := file
		if !filepath.IsAbs(file) {
			path = filepath.Join(dir, file)
		}
		if info, err := os.Stat(path); err != nil || info.IsDir() {
			missing = append(missing, file)
		}
	}
	return missing
}

func listFiles(files []string) string {
	const shown = 10
	switch {
	case len(files) == 0:
		return "its programs"
	case len(files) > shown:
		return strings.Join(files[:shown], ", ") + " and " + format.Counted(int64(len(files)-shown), "more file")
	}
	return strings.Join(files, ", ")
}

// checkoutFinder looks for the present place of a directory.
type checkoutFinder struct {
	run      string // the run's directory
	was, now string // where another directory of the project was and probably is; "" if unknown
}

// find returns the directory with the files that takes the place of a recorded one, or "". It prefers
// the checkout that holds the run, then the recorded directory, and then the current checkout.
func (f checkoutFinder) find(recorded string, files []string) string {
	here, _ := os.Getwd() // "" has no candidate
	var moved []string
	order := [][]string{{recorded}, candidatesAbove(f.run, recorded), candidatesAbove(here, recorded)}
	if relative, err := filepath.Rel(f.was, recorded); err == nil && f.now != "" {
		moved = []string{filepath.Join(f.now, relative)}
		order[0], order[1] = slices.Concat(moved, order[1]), order[0]
	}
	best, most := "", 0
	for _, candidates := range order {
		for _, dir := range candidates {
			if has := len(files) - len(missingIn(dir, files)); has > most && isDirectory(dir) {
				best, most = dir, has
			}
		}
		if 2*most > len(files) {
			break
		}
	}
	if best != "" {
		return best
	}
	fallbacks := slices.Concat([]string{recorded}, moved, []string{here})
	if i := slices.IndexFunc(fallbacks, isDirectory); i >= 0 {
		return fallbacks[i]
	}
	return ""
}

// candidatesAbove joins start and each directory above it, the nearest first, with each ending of a
// recorded path. It leaves out the recorded path itself.
func candidatesAbove(start, recorded string) (list []string) {
	names := strings.Split(strings.Trim(recorded, "/"), "/")
	for dir := start; filepath.IsAbs(dir) && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		for i := range len(names) + 1 {
			if candidate := filepath.Join(dir, filepath.Join(names[i:]...)); candidate != recorded {
				list = append(list, candidate)
			}
		}
	}
	return list
}

func isDirectory(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}
