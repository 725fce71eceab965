package nats

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pestle/checker"
	"pestle/systems"
	"pestle/systems/target"
)

// provide sets up a fake nats-server of the given version. The how argument selects where
// it is found: named in the target, installed by Pestle, or on PATH.
func provide(t *testing.T, how, version string) System {
	cache, bin := t.TempDir(), t.TempDir()
	t.Setenv("XDG_CACHE_HOME", cache)
	t.Setenv("HOME", cache)
	t.Setenv("PATH", bin)
	s := System{Target: target.Target{Kind: "nats"}.Complete()}
	if how == "named" {
		s.Target.Version = version
	}
	if how != "on PATH" {
		releases, err := systems.Releases()
		if err != nil {
			t.Fatal(err)
		}
		bin = filepath.Join(releases, "nats", version)
	}
	if err := os.MkdirAll(bin, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(bin, "nats-server"), []byte("#!/bin/sh\necho nats-server: v"+version+"\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	return s
}

// Version-dependent behavior is the same whether the release is named, installed or found
// on PATH.
func TestResolvedVersionDecides(t *testing.T) {
	for _, how := range []string{"named", "installed", "on PATH"} {
		for version, want := range map[string]struct {
			exitsWithOne, syncs bool
		}{"2.9.9": {true, false}, "2.10.20": {true, true}, "2.11.0": {false, true}} {
			t.Run(how+" "+version, func(t *testing.T) {
				s := provide(t, how, version)
				if why, excused := s.Promises().Not[checker.ComesBack]; excused {
					t.Errorf("comes-back is not judged: %s", why)
				}
				if got := slices.Contains(s.GracefulExitCodes(), 1); got != want.exitsWithOne {
					t.Errorf("exit code 1 is a graceful stop: %t, want %t", got, want.exitsWithOne)
				}
				err := s.Prepare(t.Context(), systems.Site{Dir: t.TempDir()})
				if (err == nil) != want.syncs || err != nil && !strings.Contains(err.Error(), version) {
					t.Errorf("Prepare with sync_interval=always: %v; want success: %t, or an error with the version", err, want.syncs)
				}
			})
		}
	}
}

func TestUpgradeSkipsNoMinorRelease(t *testing.T) {
	for pair, want := range map[[2]string]bool{
		{"2.10.6", "2.10.7"}: true, {"2.9.25", "2.10.29"}: true, {"2.12.5", "2.14.0"}: true, {"2.10.20", "2.12.0"}: false, {"2.12.5", "2.15.4"}: false,
	} {
		if got := (System{}).CanUpgrade(pair[0], pair[1]); got != want {
			t.Errorf("from %s to %s: %t, want %t", pair[0], pair[1], got, want)
		}
	}
}
