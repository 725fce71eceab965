package systems

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"pestle/systems/target"
)

// Installer is a System whose releases Pestle can download. An installation is per user: it
// changes nothing outside the release's directory and starts no service.
type Installer interface {
	// Newest returns the version to install when the user names none.
	Newest(ctx context.Context) (string, error)

	// Install installs a release into an empty directory and logs its steps to progress.
	Install(ctx context.Context, dir, version string, progress io.Writer) error
}

// Install installs a release of a system unless it is already installed, and returns its
// directory. An empty version means the newest.
func Install(ctx context.Context, name string, i Installer, version string, progress io.Writer) (dir string, err error) {
	if version == "" {
		if version, err = i.Newest(ctx); err != nil {
			return "", fmt.Errorf("find the newest release of %s: %w", name, err)
		}
	}
	if strings.ContainsAny(version, `/\`) || strings.HasPrefix(version, ".") { // the version becomes a directory name
		return "", fmt.Errorf("install %s: %q is not a valid version; use one such as 4.0.0", name, version)
	}
	if err := CheckVersion(i, version); err != nil {
		return "", fmt.Errorf("install %s: %w", name, err)
	}
	releases, err := releasesOf(name)
	if err != nil {
		return "", err
	}
	dir = filepath.Join(releases, version)
	if _, err := os.Stat(dir); err == nil {
		return dir, nil
	}
	if err := os.MkdirAll(releases, 0o755); err != nil {
		return "", fmt.Errorf("install %s: %w", name, err)
	}
	partial, err := os.MkdirTemp(releases, ".begun-")
	if err != nil {
		return "", fmt.Errorf("install %s: %w", name, err)
	}
	defer func() { _ = os.RemoveAll(partial) }() // no-op after a successful rename
	if err := os.Chmod(partial, 0o755); err != nil {
		return "", fmt.Errorf("install %s: %w", name, err)
	}
	if err := i.Install(ctx, partial, version, progress); err != nil {
		return "", fmt.Errorf("install %s %s: %w", name, version, err)
	}
	if err := os.Rename(partial, dir); err != nil && !errors.Is(err, os.ErrExist) { // ErrExist: a concurrent install finished first
		return "", fmt.Errorf("install %s: %w", name, err)
	}
	return dir, nil
}

// Installed returns the directory of a release that Install has installed. An empty version
// means the newest installed release.
func Installed(name, version string) (dir string, ok bool) {
	versions := Versions(name)
	if len(versions) == 0 || version != "" && !slices.Contains(versions, version) {
		return "", false
	}
	if version == "" {
		version = versions[len(versions)-1]
	}
	releases, _ := releasesOf(name) // cannot fail: Versions just made the same call
	return filepath.Join(releases, version), true
}

// Program returns the path of one of a system's binaries. It resolves relPath in the
// target's installed release. If no release is installed and the target names no version,
// it searches PATH.
func Program(t target.Target, relPath string) (string, error) {
	if dir, ok := Installed(t.Kind, t.Version); ok {
		return filepath.Join(dir, relPath), nil
	}
	if path, err := exec.LookPath(filepath.Base(relPath)); err == nil && t.Version == "" {
		return path, nil
	}
	return "", Missing(t)
}

// Versions returns the installed versions of a system, oldest first.
func Versions(name string) (versions []string) {
	releases, err := releasesOf(name)
	if err != nil {
		return nil
	}
	entries, _ := os.ReadDir(releases) // a missing directory means no releases
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), ".") {
			versions = append(versions, e.Name())
		}
	}
	slices.SortFunc(versions, compareVersions)
	return versions
}

// Releases returns the cache directory that holds all installed releases.
func Releases() (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("find the directory of installed releases: %w", err)
	}
	return filepath.Join(cache, "pestle", "systems"), nil
}

func releasesOf(name string) (string, error) {
	all, err := Releases()
	return filepath.Join(all, name), err
}

// compareVersions orders versions numerically, so that 2.9.0 comes before 2.10.0.
func compareVersions(a, b string) int {
	parts := func(version string) []string {
		return strings.FieldsFunc(version, func(r rune) bool { return r == '.' || r == '-' })
	}
	return slices.CompareFunc(parts(a), parts(b), func(a, b string) int {
		x, errX := strconv.Atoi(a)
		y, errY := strconv.Atoi(b)
		if errX != nil || errY != nil {
			return strings.Compare(a, b)
		}
		return x - y
	})
}

// Missing returns an error that wraps ErrMissing and explains how to install the target's
// system.
func Missing(t target.Target) error {
	name := t.Kind
	if t.Version != "" {
		name += "@" + t.Version
	}
	return fmt.Errorf("%w; run: pestle systems install %s", ErrMissing, name)
}
