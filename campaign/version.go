package campaign

import "pestle/internal/buildinfo"

// release is the version of the running build.
var release = ThisBuild().Version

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

// ThisBuild describes the running build.
func ThisBuild() Build { return Build(buildinfo.This()) }

// Version returns one line that names the build: version, commit (if the build
// recorded it), Go release and platform.
func Version() string { return buildinfo.This().Line("pestle") }
