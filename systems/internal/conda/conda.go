// Package conda installs packages from conda-forge for the current user. A package and all
// its dependencies go into one directory, and no service is started.
//
//	err := conda.Install(ctx, dir, progress, "rabbitmq-server", "4.2.5")
//	exec.Command(filepath.Join(dir, "bin/rabbitmq-server"))
package conda

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"

	"pestle/systems"
	"pestle/systems/internal/debian"
)

// Advice returns a hint on how to install a system from conda-forge, for use when apt has
// no suitable release.
func Advice(system, example string) string {
	return fmt.Sprintf("to install a release from conda-forge (needs micromamba, mamba or conda), run: pestle systems install %[1]s@VERSION (for example %[1]s@%[2]s)", system, example)
}

// Newest returns the newest release of a package that this machine can install: that of apt, or the given one
// of conda-forge. The package has the same name in both.
func Newest(ctx context.Context, pkg, onConda string) (string, error) {
	onApt, err := debian.Newest(ctx, pkg)
	if _, found := findProgram(); found && (err != nil || systems.Before(onApt, onConda)) {
		return onConda, nil
	}
	return onApt, err
}

// findProgram returns the name of a program on PATH that installs packages.
func findProgram() (name string, found bool) {
	for _, name := range []string{"micromamba", "mamba", "conda"} {
		if _, err := exec.LookPath(name); err == nil {
			return name, true
		}
	}
	return "", false
}

// Install installs a version of a package into dir, which must not exist yet.
func Install(ctx context.Context, dir string, progress io.Writer, pkg, version string) error {
	program, found := findProgram()
	if !found {
		return errors.New("this release comes from conda-forge, but micromamba, mamba and conda were not found on PATH; install one of them")
	}
	cmd := exec.CommandContext(ctx, program, "create", "--yes", "--quiet", "--prefix", dir, "--override-channels", "--channel", "conda-forge", pkg+"="+version)
	cmd.Stdout, cmd.Stderr = progress, progress
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s could not install it from conda-forge (%w); to list the available releases, run: %[1]s search --channel conda-forge %[3]s", program, err, pkg)
	}
	return nil
}
