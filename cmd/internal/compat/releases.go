package compat

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// releasesPage has the only table that maps the releases' numbers to their commits.
const releasesPage = "CHANGELOG.md"

var releaseRow = regexp.MustCompile("(?m)^\\| (\\d+\\.\\d+\\.\\d+) \\| `([0-9a-f]{7,40})` \\|.*$")

// Release is a row of the table of releases.
type Release struct{ Number, Commit string }

// listReleases reads the table of releases in a source tree. The oldest comes first.
func listReleases(source string) (list []Release, err error) {
	text, err := os.ReadFile(filepath.Join(source, releasesPage))
	if err != nil {
		return nil, err
	}
	for _, row := range releaseRow.FindAllStringSubmatch(string(text), -1) {
		list = append(list, Release{row[1], row[2]})
	}
	if list == nil {
		return nil, fmt.Errorf("%s has no table of releases", releasesPage)
	}
	return list, nil
}

// FindRelease looks up a number or a commit hash in the table of a source tree. Any other name
// is taken for a commit that has no number yet, and fills both fields.
func FindRelease(source, name string) (Release, error) {
	list, err := listReleases(source)
	for _, r := range list {
		if name == r.Number || strings.HasPrefix(name, r.Commit) {
			return r, nil
		}
	}
	return Release{name, name}, err
}

// ReleaseBefore returns the number of the release that precedes the given one in the table of a
// source tree, or "" for the first. A commit that has no number follows the last release.
func ReleaseBefore(source string, release Release) (number string, err error) {
	list, err := listReleases(source)
	for _, r := range list {
		if r == release {
			break
		}
		number = r.Number
	}
	return number, err
}
