package redis

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pestle/systems"
	"pestle/systems/target"
)

// onlyOnPath hides all installed releases and makes the given shell scripts the only
// commands on PATH.
func onlyOnPath(t *testing.T, scripts map[string]string) {
	bin := t.TempDir()
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	t.Setenv("HOME", t.TempDir())
	t.Setenv("PATH", bin)
	for name, script := range scripts {
		if err := os.WriteFile(filepath.Join(bin, name), []byte("#!/bin/sh\n"+script+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
}

func wantMentions(t *testing.T, err error, words ...string) {
	t.Helper()
	for _, word := range words {
		if err == nil || !strings.Contains(err.Error(), word) {
			t.Errorf("the error is %v, want one that mentions %q", err, word)
		}
	}
}

func TestInstallRefusesOldRelease(t *testing.T) {
	onlyOnPath(t, map[string]string{"apt-cache": "echo ' redis-server | 5:6.0.16-1ubuntu1 | jammy'"})
	for _, version := range []string{"", "6.0.16"} {
		_, err := systems.Install(t.Context(), "redis", System{}, version, io.Discard)
		wantMentions(t, err, "6.0.16", "6.2 or later", "pestle systems install redis@")
	}
}

func TestTheDefaultIsTheNewestReleaseThatTheMachineCanInstall(t *testing.T) {
	offering := func(version string) string { return "echo ' redis-server | 5:" + version + "-1 | stable'" }
	for want, programs := range map[string]map[string]string{
		"7.0.15":      {"apt-cache": offering("7.0.15")},
		newestOnConda: {"apt-cache": offering("7.0.15"), "mamba": ""},
		"99.0.0":      {"apt-cache": offering("99.0.0"), "mamba": ""},
	} {
		onlyOnPath(t, programs)
		if got, err := (System{}).Newest(t.Context()); got != want || err != nil {
			t.Errorf("got %q and %v, want %s", got, err, want)
		}
	}
}

func TestInstallWithoutAptPointsToCondaForge(t *testing.T) {
	onlyOnPath(t, nil)
	_, err := systems.Install(t.Context(), "redis", System{}, "", io.Discard)
	wantMentions(t, err, "redis@VERSION", "conda-forge")
}

func TestPrepareRefusesOldRelease(t *testing.T) {
	s, site := System{Target: target.Target{Kind: "redis"}.Complete()}, systems.Site{Nodes: make([]systems.Node, 1)}
	onlyOnPath(t, map[string]string{"redis-server": "echo Redis server v=6.0.16 sha=00000000:0 malloc=jemalloc-5.2.1 bits=64"})
	wantMentions(t, s.Prepare(t.Context(), site), "6.0.16", "6.2 or later")
	onlyOnPath(t, map[string]string{"redis-server": "echo Redis server v=6.2.0 sha=00000000:0 malloc=jemalloc-5.1.0 bits=64"})
	if err := s.Prepare(t.Context(), site); err != nil {
		t.Errorf("6.2.0 is refused: %v", err)
	}
}
