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
	"pestle/internal/rundir"
	"pestle/run/driver"
	"pestle/scenarios"
	"pestle/systems"
)

// A third-party system under test runs from its installation on this machine: its
// containers mount the host's binaries and libraries read-only. Nothing has to be
// downloaded, and runs with and without Docker test the same version. The run directory has
// the same path inside the containers, because the system's configuration refers to files
// in it.

// installedDirs are the directories in which Linux keeps binaries, libraries and their
// configuration.
var installedDirs = []string{"/bin", "/etc", "/lib", "/lib32", "/lib64", "/opt", "/sbin", "/usr"}

// inheritedEnv lists the environment variables that an installed broker inherits from the
// harness.
var inheritedEnv = []string{"PATH", "JAVA_HOME", "LANG"}

// scratchDir is the temporary directory of an installed broker. It permits execution, because a JVM
// unpacks native libraries there, such as Kafka's codecs.
var scratchDir = map[string]string{"/tmp": "exec"}

// installedMounts returns the mounts for the container that runs an installed system's
// command.
func (g *podGroup) installedMounts(command systems.Command) ([]mount.Mount, error) {
	releases, err := systems.Releases()
	if err != nil {
		return nil, err
	}
	list := []mount.Mount{{Type: mount.TypeBind, Source: g.layout.Dir, Target: g.layout.Dir}}
	dirs := append([]string{releases}, installedDirs...)
	dirs = append(dirs, programDirs(command.Args, append([]string{g.layout.Dir}, dirs...))...)
	for _, dir := range dirs {
		if _, err := os.Stat(dir); err == nil {
			list = append(list, mount.Mount{Type: mount.TypeBind, Source: dir, Target: dir, ReadOnly: true})
		}
	}
	return list, nil
}

// prepareInstalled lets a third-party system under test create the files its nodes need,
// and makes the containers' user their owner. The plan's secrets stay with the calling user.
func (g *podGroup) prepareInstalled(ctx context.Context, site driver.Site) error {
	companions, err := g.layout.Prepare(ctx, site)
	if err != nil {
		return err
	}
	for _, c := range companions {
		if c.Of == "" {
			return fmt.Errorf("%s needs the auxiliary process %s, which --world docker does not start; use --world process", g.layout.Plan.Target.Kind, c.Name)
		}
	}
	if os.Geteuid() != 0 {
		return nil // the containers run as this user, who already owns the files
	}
	return filepath.WalkDir(g.layout.Dir, func(path string, _ fs.DirEntry, err error) error {
		if filepath.Base(path) == rundir.SecretsName {
			return err
		}
		return errors.Join(err, os.Lchown(path, ordinaryUser, ordinaryUser))
	})
}

// installedCommand returns c with the inherited environment variables and HOME added,
// unless c sets them.
func installedCommand(c systems.Command) systems.Command {
	c.Env = slices.Clone(c.Env)
	for _, name := range inheritedEnv {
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

// isInstalled reports whether p is a broker of a third-party system installed on this
// machine.
func (g *podGroup) isInstalled(p scenarios.Process) bool {
	return p.Role == faults.Broker && !scenarios.Own(g.layout.Plan.Target)
}

// onlyOwn returns "" if the target is Pestle's own broker. Otherwise it explains that f,
// which is implemented inside that broker, cannot be injected.
func (g *podGroup) onlyOwn(f faults.Fault) string {
	if scenarios.Own(g.layout.Plan.Target) {
		return ""
	}
	return fmt.Sprintf("with --world docker, %s faults work only with Pestle's own broker, not with %s; use --world process", f.Kind, g.layout.Plan.Target.Kind)
}
