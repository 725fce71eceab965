// Package buildinfo describes the running build: its version, commit and platform.
package buildinfo

import (
	"cmp"
	"fmt"
	"regexp"
	"runtime"
	"runtime/debug"
	"strings"
)

// sourceVersion is the version of this source tree. CHANGELOG.md lists what it
// contains, and .ci/release reads this line.
const sourceVersion = "0.11.0-dev"

// .ci/release sets these with the linker's -X flag. They take precedence over
// what the go command records, which is nothing under -buildvcs=false.
var stampedVersion, stampedCommit, stampedModified string

// plantedBug is the name of the bug planted in this binary, if any. `pestle selftest build`
// sets it with the linker's -X flag.
var plantedBug string

// RequireBug returns an error unless name is "" or the bug planted in this binary.
func RequireBug(name string) error {
	if name == "" || name == plantedBug {
		return nil
	}
	return fmt.Errorf("this binary does not contain the planted bug %s; build one that does with `pestle selftest build %s -o pestle-%s`", name, name, name)
}

// Build identifies a build of Pestle.
type Build struct {
	Version  string `json:"version"`
	Commit   string `json:"commit"`        // empty if the build did not record it
	Modified bool   `json:"modified"`      // the checkout had uncommitted changes
	Bug      string `json:"bug,omitempty"` // name of the bug deliberately planted by `pestle selftest build`, if any
	Go       string `json:"go"`
	OS       string `json:"os"`
	Arch     string `json:"arch"`
}

// This describes the running build.
func This() Build {
	info, _ := debug.ReadBuildInfo() // nil if there is none
	b := recordedBuild(info)
	b.Version = cmp.Or(stampedVersion, b.Version)
	if stampedCommit != "" {
		b.Commit, b.Modified = stampedCommit, stampedModified == "true"
	}
	b.Bug, b.Go, b.OS, b.Arch = plantedBug, runtime.Version(), runtime.GOOS, runtime.GOARCH
	return b
}

// releaseTag matches a tag such as v1.2.3 or v1.2.3-rc.1, but not the
// pseudo-version that the go command makes up for an untagged commit.
var releaseTag = regexp.MustCompile(`^v\d+\.\d+\.\d+(-[0-9A-Za-z.]+)?$`)

// recordedBuild returns the version and commit that the go command recorded.
func recordedBuild(info *debug.BuildInfo) Build {
	b := Build{Version: sourceVersion}
	if info == nil || info.Main.Path != "pestle" {
		return b // a program that imports Pestle records its own commit, not Pestle's
	}
	if releaseTag.MatchString(info.Main.Version) {
		b.Version = strings.TrimPrefix(info.Main.Version, "v")
	}
	for _, setting := range info.Settings {
		switch setting.Key {
		case "vcs.revision":
			b.Commit = setting.Value
		case "vcs.modified":
			b.Modified = setting.Value == "true"
		}
	}
	return b
}

// Line returns one line with the name of the program and its version, commit (if the build
// recorded it), Go release and platform.
func (b Build) Line(program string) string {
	commit := "unknown commit"
	if b.Commit != "" {
		commit = "commit " + b.Commit
	}
	if b.Bug != "" {
		commit += ", with the bug " + b.Bug
	}
	return fmt.Sprintf("%s %s (%s, %s %s/%s)", program, b.Version, commit, b.Go, b.OS, b.Arch)
}
