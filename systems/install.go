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

// Installer is a System of which Pestle can fetch releases, for its user alone:
// nothing outside of their folder changes, and no service is started.
type Installer interface {
	// Newest returns the version that is installed unless one is named.
	Newest(ctx context.Context) (string, error)

	// Install puts a release into an empty directory, and tells progress what it
	// does.
	Install(ctx context.Context, dir, version string, progress io.Writer) error
}

// Install has a release of a system installed, if it is not yet. A version of ""
// is the newest.
func Install(ctx context.Context, name string, i Installer, version string, progress io.Writer) (dir string, err error) {
	if version == "" {
		if version, err = i.Newest(ctx); err != nil {
			return "", fmt.Errorf("look for the newest release of %s: %w", name, err)
		}
	}
	if strings.ContainsAny(version, `/\`) || strings.HasPrefix(version, ".") { // it names a directory
		return "", fmt.Errorf("install %s: %q is not a version; write one such as 4.0.0", name, version)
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
	begun, err := os.MkdirTemp(releases, ".begun-")
	if err != nil {
		return "", fmt.Errorf("install %s: %w", name, err)
	}
	defer func() { _ = os.RemoveAll(begun) }() // gone when all went well
	if err := os.Chmod(begun, 0o755); err != nil {
		return "", fmt.Errorf("install %s: %w", name, err)
	}
	if err := i.Install(ctx, begun, version, progress); err != nil {
		return "", fmt.Errorf("install %s %s: %w", name, version, err)
	}
	if err := os.Rename(begun, dir); err != nil && !errors.Is(err, os.ErrExist) { // somebody else was faster
		return "", fmt.Errorf("install %s: %w", name, err)
	}
	return dir, nil
}

// Installed returns where a release of a system is that Install has put there. A
// version of "" is the newest of them.
func Installed(name, version string) (dir string, ok bool) {
	versions := Versions(name)
	if len(versions) == 0 || version != "" && !slices.Contains(versions, version) {
		return "", false
	}
	if version == "" {
		version = versions[len(versions)-1]
	}
	releases, _ := releasesOf(name) // Versions knew it
	return filepath.Join(releases, version), true
}

// Program returns the path of a program of a system: of the release that the target
// names, which has it there, or else of the one on PATH.
func Program(t target.Target, there string) (string, error) {
	if dir, ok := Installed(t.Kind, t.Version); ok {
		return filepath.Join(dir, there), nil
	}
	if path, err := exec.LookPath(filepath.Base(there)); err == nil && t.Version == "" {
		return path, nil
	}
	return "", Missing(t)
}

// Versions lists the releases of a system that Install has put here, the newest
// last.
func Versions(name string) (versions []string) {
	releases, err := releasesOf(name)
	if err != nil {
		return nil
	}
	entries, _ := os.ReadDir(releases) // without the directory there are none
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), ".") {
			versions = append(versions, e.Name())
		}
	}
	slices.SortFunc(versions, older)
	return versions
}

// Releases returns the directory that has everything that Install has put here.
func Releases() (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("look for installed releases: %w", err)
	}
	return filepath.Join(cache, "pestle", "systems"), nil
}

func releasesOf(name string) (string, error) {
	all, err := Releases()
	return filepath.Join(all, name), err
}

// older compares versions by their numbers: 2.9.0 comes before 2.10.0.
func older(a, b string) int {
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

// Missing says how a system that is not installed is to be had. It is ErrMissing.
func Missing(t target.Target) error {
	name := t.Kind
	if t.Version != "" {
		name += "@" + t.Version
	}
	return fmt.Errorf("%w: there is no %s here; pestle systems install %s fetches it", ErrMissing, name, name)
}
