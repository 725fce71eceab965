package systems_test

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"pestle/systems"
)

// installer is a fake Installer that writes one file or returns failure.
type installer struct {
	failure error
	calls   int
}

func (*installer) Newest(context.Context) (string, error) { return "2.10.0", nil }

func (i *installer) Install(_ context.Context, dir, version string, _ io.Writer) error {
	i.calls++
	return errors.Join(os.WriteFile(filepath.Join(dir, "server"), []byte(version), 0o700), i.failure)
}

// Install is atomic, and does not install a release twice.
func TestInstall(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	broken := &installer{failure: errors.New("no network")}
	if _, err := systems.Install(t.Context(), "nats", broken, "2.9.0", io.Discard); !errors.Is(err, broken.failure) {
		t.Fatalf("error %v", err)
	}
	if dir, ok := systems.Installed("nats", ""); ok {
		t.Fatalf("half a release is installed at %s", dir)
	}
	works := &installer{}
	for _, version := range []string{"2.9.0", "", "2.9.0"} {
		dir, err := systems.Install(t.Context(), "nats", works, version, io.Discard)
		if err != nil {
			t.Fatal(err)
		}
		if found, ok := systems.Installed("nats", filepath.Base(dir)); !ok || found != dir {
			t.Errorf("%s was installed and found at %q", dir, found)
		}
	}
	if works.calls != 2 {
		t.Errorf("installed %d times, want one for each release", works.calls)
	}
	if got, want := systems.Versions("nats"), []string{"2.9.0", "2.10.0"}; !slices.Equal(got, want) {
		t.Errorf("versions %v, want %v", got, want)
	}
	if dir, _ := systems.Installed("nats", ""); filepath.Base(dir) != "2.10.0" {
		t.Errorf("the newest is at %s", dir)
	}
	if _, ok := systems.Installed("nats", "2.10"); ok {
		t.Error("a release was found that nobody installed")
	}
}

func TestInstallRefusesAPathAsVersion(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	for _, version := range []string{"..", "../redis/7.0.0", "2/10"} {
		if dir, err := systems.Install(t.Context(), "nats", &installer{}, version, io.Discard); err == nil {
			t.Errorf("%q is installed at %s", version, dir)
		}
	}
}
