package fleet

import (
	"os"
	"path/filepath"
	"slices"

	"pestle/campaign/internal/programs"
	"pestle/campaign/stored"
)

// This file records where a campaign was started, and finds that place again from another directory or machine.

// physicalPath returns an absolute path without symbolic links, so that ".." leads to its parent.
// The last names of the path need not exist.
func physicalPath(path string) string {
	if !filepath.IsAbs(path) {
		here, err := os.Getwd()
		if err != nil {
			return path
		}
		path = filepath.Join(physicalPath(here), path)
	}
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		return resolved
	}
	if parent := filepath.Dir(path); parent != path {
		return filepath.Join(physicalPath(parent), filepath.Base(path))
	}
	return path
}

// currentWorkDir describes the working directory for the campaign in dir.
func currentWorkDir(dir string) stored.WorkDir {
	w := stored.WorkDir{Absolute: physicalPath(".")}
	w.FromCampaign, _ = filepath.Rel(physicalPath(dir), w.Absolute) // "" is unknown
	w.InCheckout, _ = filepath.Rel(programs.CheckoutOf(w.Absolute), w.Absolute)
	return w
}

// movedWorkDir returns the working directory of the campaign in one directory for its copy in another.
func movedWorkDir(w stored.WorkDir, from, to string) stored.WorkDir {
	if w.FromCampaign != "" {
		w.FromCampaign, _ = filepath.Rel(physicalPath(to), filepath.Join(physicalPath(from), w.FromCampaign)) // "" is unknown
	}
	return w
}

// place is where a campaign's working directory and the file of one of its scenarios may be now.
type place struct{ dir, file string }

// placesOf returns the possible places of a scenario of the campaign in dir. The checkout in which this
// process runs comes first, because that is the one to be released. The directories above the campaign
// and above the current one come last, for campaigns that were moved or have recorded nothing.
func placesOf(dir, file string) (places []place) {
	var w stored.WorkDir
	if id, err := stored.ReadIdentity(dir); err == nil {
		w = id.WorkDir
	}
	here, dir := physicalPath("."), physicalPath(dir)
	asNamed := here
	if filepath.IsAbs(file) {
		relative, err := filepath.Rel(w.Absolute, file)
		if err != nil {
			return []place{{".", file}}
		}
		asNamed, file = w.Absolute, relative
	}
	recorded := []string{
		joinKnown(programs.CheckoutOf(here), w.InCheckout), asNamed,
		joinKnown(dir, w.FromCampaign), joinKnown(programs.CheckoutOf(dir), w.InCheckout), w.Absolute,
	}
	for _, start := range slices.Concat(recorded, upwardsFrom(filepath.Dir(dir)), upwardsFrom(here)) {
		if start == here {
			start = "."
		}
		if start != "" {
			places = append(places, place{start, filepath.Join(start, file)})
		}
	}
	return places
}

// joinKnown joins two paths, or returns "" if one of them is "".
func joinKnown(base, relative string) string {
	if base == "" || relative == "" {
		return ""
	}
	return filepath.Join(base, relative)
}

// upwardsFrom returns a directory and those above it, without the root.
func upwardsFrom(dir string) (list []string) {
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		list = append(list, dir)
	}
	return list
}

// enter makes dir the working directory of the process, if it exists, until leave is called.
func enter(dir string) (leave func()) {
	here, err := os.Getwd()
	if err != nil {
		return func() {}
	}
	_ = os.Chdir(dir) // the scenario may have outlasted it
	return func() { _ = os.Chdir(here) }
}
