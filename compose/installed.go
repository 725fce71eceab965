package compose

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/docker/docker/api/types/mount"

	"pestle/faults"
	"pestle/run/driver"
	"pestle/scenarios"
	"pestle/systems"
)

// A system under test that is not Pestle's own broker is what is installed on this
// machine: its containers see the programs and libraries here, and cannot write to
// them. So nothing has to be fetched for a run, and a version is the same one in
// both worlds of real processes. The run directory has the same path inside, as its
// configuration names files there.

// installedDirs are where a Linux machine has programs, libraries and what
// configures them.
var installedDirs = []string{"/bin", "/etc", "/lib", "/lib32", "/lib64", "/opt", "/sbin", "/usr"}

// ofThisMachine is what the environment of a broker has of the harness's.
var ofThisMachine = []string{"PATH", "JAVA_HOME", "LANG"}

// installedMounts returns what the container of an installed system's command sees.
func (h *Host) installedMounts(command systems.Command) ([]mount.Mount, error) {
	releases, err := systems.Releases()
	if err != nil {
		return nil, err
	}
	list := []mount.Mount{
		{Type: mount.TypeBind, Source: h.layout.Dir, Target: h.layout.Dir},
		{Type: mount.TypeTmpfs, Target: "/tmp"},
	}
	dirs := append([]string{releases}, installedDirs...)
	dirs = append(dirs, programDirs(command.Args, append([]string{h.layout.Dir}, dirs...))...)
	for _, dir := range dirs {
		if _, err := os.Stat(dir); err == nil {
			list = append(list, mount.Mount{Type: mount.TypeBind, Source: dir, Target: dir, ReadOnly: true})
		}
	}
	return list, nil
}

// prepareInstalled has an installed system make what its nodes need, and gives it to
// the user that they run as.
func (h *Host) prepareInstalled(ctx context.Context, site driver.Site) error {
	companions, err := h.layout.Prepare(ctx, site)
	if err != nil {
		return err
	}
	for _, c := range companions {
		if c.Of == "" {
			return fmt.Errorf("%s needs %s beside its nodes, which the Docker world does not start; run it with --world process", h.layout.Plan.Target.Kind, c.Name)
		}
	}
	if os.Geteuid() != 0 {
		return nil // all of it is that user's
	}
	return filepath.WalkDir(h.layout.Dir, func(path string, _ fs.DirEntry, err error) error {
		return errors.Join(err, os.Lchown(path, ordinaryUser, ordinaryUser))
	})
}

// installedCommand gives a command what the environment of its container lacks.
func installedCommand(c systems.Command) systems.Command {
	c.Env = slices.Clone(c.Env)
	for _, name := range ofThisMachine {
		if value, ok := os.LookupEnv(name); ok && !named(c.Env, name) {
			c.Env = append(c.Env, name+"="+value)
		}
	}
	if !named(c.Env, "HOME") {
		c.Env = append(c.Env, "HOME=/tmp")
	}
	return c
}

func named(env []string, name string) bool {
	return slices.ContainsFunc(env, func(pair string) bool { return strings.HasPrefix(pair, name+"=") })
}

// isInstalled tells whether a process is a node of such a system.
func (h *Host) isInstalled(p scenarios.Process) bool {
	return p.Role == faults.Broker && !scenarios.Own(h.layout.Plan.Target)
}

// onlyOwn says why a fault that a broker has to carry out itself hits none that is
// installed, or "".
func (h *Host) onlyOwn(f faults.Fault) string {
	if scenarios.Own(h.layout.Plan.Target) {
		return ""
	}
	return fmt.Sprintf("a %s is carried out inside of Pestle's own broker, and %s is another program; run it with --world process, where any disk can fail", f.Kind, h.layout.Plan.Target.Kind)
}
