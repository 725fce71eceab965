// Package debian extracts Debian packages into a directory for the current user. It
// installs nothing system-wide, runs no package scripts and starts no service.
//
//	version, err := debian.Newest(ctx, "redis-server")
//	err = debian.Unpack(ctx, dir, version, progress, "redis-server", "redis-tools")
//	exec.Command(filepath.Join(dir, "usr/bin/redis-server"))
package debian

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// Libraries returns the LD_LIBRARY_PATH setting that lets binaries unpacked in dir find
// their shared libraries.
func Libraries(dir string) string {
	found, _ := filepath.Glob(filepath.Join(dir, "usr/lib/*-linux-gnu*")) // Glob fails only on a malformed pattern
	return "LD_LIBRARY_PATH=" + strings.Join(found, ":")
}

// candidate is a version of a package that is available in apt's package lists.
type candidate struct {
	full     string // Debian version, such as 5:7.0.15-1~deb12u10
	upstream string // upstream version, such as 7.0.15
}

// Newest returns the newest upstream version of a package that apt offers.
func Newest(ctx context.Context, name string) (string, error) {
	offers, err := listCandidates(ctx, name)
	if err != nil {
		return "", err
	}
	return offers[0].upstream, nil
}

// listCandidates returns the versions of a package that apt offers, newest first.
func listCandidates(ctx context.Context, name string) (offers []candidate, err error) {
	out, err := exec.CommandContext(ctx, "apt-cache", "madison", name).Output()
	if err != nil {
		return nil, fmt.Errorf("look up %s with apt (requires Debian or Ubuntu): %w", name, err)
	}
	for line := range strings.Lines(string(out)) { // each line is " name | version | source"
		if fields := strings.Split(line, "|"); len(fields) == 3 {
			full := strings.TrimSpace(fields[1])
			offers = append(offers, candidate{full, upstreamOf(full)})
		}
	}
	if len(offers) == 0 {
		return nil, fmt.Errorf("apt has no package %s; run apt-get update and try again", name)
	}
	return offers, nil
}

func upstreamOf(full string) string {
	if _, rest, epoch := strings.Cut(full, ":"); epoch {
		full = rest
	}
	full, _, _ = strings.CutLast(full, "-") // the revision follows
	upstream, _, _ := strings.Cut(full, "+")
	return upstream
}

// Unpack extracts a package below dir, with the dependencies that this machine lacks.
// Dependencies whose names match a pattern in bundled (see path.Match) are extracted even
// if the machine has them.
func Unpack(ctx context.Context, dir, version string, progress io.Writer, name string, bundled ...string) error {
	full, err := fullVersion(ctx, name, version)
	if err != nil {
		return err
	}
	packages := []string{name + "=" + full}
	// Give apt an empty package database, so that it lists every dependency, installed or
	// not. Disable apt's cache, so that it does not remember the empty database.
	all, err := toInstall(ctx, "-o", "Dir::State::status=/dev/null", "-o", "Dir::Cache::pkgcache=", packages[0])
	if err != nil {
		return err
	}
	for _, dependency := range all {
		if slices.ContainsFunc(bundled, func(pattern string) bool { ok, _ := path.Match(pattern, dependency); return ok }) {
			packages = append(packages, dependency)
		}
	}
	lacking, err := toInstall(ctx, packages...)
	if err != nil {
		return err
	}
	for _, dependency := range lacking {
		if dependency != name && !slices.Contains(packages, dependency) {
			packages = append(packages, dependency)
		}
	}
	return unpack(ctx, dir, packages, progress)
}

// fullVersion returns the Debian version in which apt offers an upstream version of a package.
func fullVersion(ctx context.Context, name, version string) (string, error) {
	offers, err := listCandidates(ctx, name)
	if err != nil {
		return "", err
	}
	var all []string
	for _, o := range offers {
		if o.upstream == version {
			return o.full, nil
		}
		all = append(all, o.upstream)
	}
	return "", fmt.Errorf("apt has no %s %s; it has %s", name, version, strings.Join(slices.Compact(all), ", "))
}

// toInstall lists the packages that "apt-get install" would install with these arguments.
func toInstall(ctx context.Context, args ...string) (packages []string, err error) {
	out, err := exec.CommandContext(ctx, "apt-get", append([]string{"--simulate", "--no-install-recommends", "install"}, args...)...).CombinedOutput()
	if err != nil {
		return nil, fmt.Errorf("list the dependencies of %s with apt: %w: %s", strings.Join(args, " "), err, out)
	}
	for line := range strings.Lines(string(out)) { // package lines start with "Inst name (version"
		if words := strings.Fields(line); len(words) > 1 && words[0] == "Inst" {
			packages = append(packages, words[1])
		}
	}
	return packages, nil
}

func unpack(ctx context.Context, dir string, packages []string, progress io.Writer) error {
	files, err := os.MkdirTemp("", "pestle-debian-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(files) }()
	run := func(program string, args ...string) error {
		cmd := exec.CommandContext(ctx, program, args...)
		cmd.Dir, cmd.Stdout, cmd.Stderr = files, progress, progress
		if err := cmd.Run(); err != nil {
			return fmt.Errorf("%s: %w", strings.Join(cmd.Args, " "), err)
		}
		return nil
	}
	// When run as root, apt downloads as a sandbox user that cannot write to this
	// directory. Disable that.
	if err := run("apt-get", append([]string{"-o", "APT::Sandbox::User=root", "download"}, packages...)...); err != nil {
		return err
	}
	list, err := filepath.Glob(filepath.Join(files, "*.deb"))
	if err != nil || len(list) == 0 {
		return errors.Join(err, errors.New("apt downloaded no packages"))
	}
	for _, file := range list {
		if err := run("dpkg-deb", "--extract", file, dir); err != nil {
			return err
		}
	}
	return nil
}
