package buildinfo

import (
	"runtime/debug"
	"strings"
	"testing"
)

func TestRecordedBuild(t *testing.T) {
	for _, c := range []struct {
		name, module, version, modified string
		want                            Build
	}{
		{"untagged clone", "pestle", "v0.0.0-20260102030405-abcdef123456", "false", Build{Version: sourceVersion, Commit: "abc"}},
		{"commit after a tag", "pestle", "v1.2.4-0.20260102030405-abcdef123456", "false", Build{Version: sourceVersion, Commit: "abc"}},
		{"tag", "pestle", "v1.2.3", "false", Build{Version: "1.2.3", Commit: "abc"}},
		{"release candidate", "pestle", "v1.2.3-rc.1", "false", Build{Version: "1.2.3-rc.1", Commit: "abc"}},
		{"edited tag", "pestle", "v1.2.3+dirty", "true", Build{Version: sourceVersion, Commit: "abc", Modified: true}},
		{"a program that imports Pestle", "example.com/shop", "v1.9.0", "true", Build{Version: sourceVersion}},
	} {
		got := recordedBuild(&debug.BuildInfo{
			Main:     debug.Module{Path: c.module, Version: c.version},
			Settings: []debug.BuildSetting{{Key: "vcs.revision", Value: "abc"}, {Key: "vcs.modified", Value: c.modified}},
		})
		if got != c.want {
			t.Errorf("%s: %+v, want %+v", c.name, got, c.want)
		}
	}
}

func TestStampedVersion(t *testing.T) {
	defer func(version, commit string) { stampedVersion, stampedCommit = version, commit }(stampedVersion, stampedCommit)
	stampedVersion, stampedCommit = "2.0.0", "feed"
	if got, want := This().Line("pestle"), "pestle 2.0.0 (commit feed, go"; !strings.HasPrefix(got, want) {
		t.Errorf("%q does not start with %q", got, want)
	}
}
