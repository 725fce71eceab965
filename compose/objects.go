package compose

import (
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/docker/docker/api/types/mount"

	"pestle/compose/internal/relocate"
	"pestle/faults/agent"
	"pestle/internal/rundir"
	"pestle/internal/secret"
)

// runObjects holds the settings and Docker objects that Pestle creates for all containers of a run.
type runObjects struct {
	engine  *Engine
	run     string // run id used in Docker names and labels
	dir     string // run directory
	labels  map[string]string
	image   string
	network string
	subnet  agent.Subnet
	user    string        // uid:gid of the processes
	secrets *secret.Hider // hidden in the logs; may be nil

	contained bool // the harness is in a container on the same networks
}

// name returns the Docker name for one of the run's objects.
func (o *runObjects) name(of string) string { return "pestle-" + o.run + "-" + of }

// logPath returns the path of a process's log file.
func (o *runObjects) logPath(process string) string { return rundir.Log(o.dir, process) }

func (o *runObjects) runVolume() mount.Mount {
	return mount.Mount{Type: mount.TypeVolume, Source: o.name("run"), Target: runPath}
}

// programVolume gives Pestle's program to the services. The engine fills it from the harness's image.
func (o *runObjects) programVolume() mount.Mount {
	return mount.Mount{Type: mount.TypeVolume, Source: o.name("program"), Target: relocate.Dir}
}

// runID derives a name for Docker objects from a run directory: its base name plus a short
// hash of the full path, because base names may repeat.
func runID(dir string) string {
	const longest = 40 // container names append the process name and must still be valid host names
	base := strings.Map(func(r rune) rune {
		switch {
		case r >= 'a' && r <= 'z', r >= '0' && r <= '9':
			return r
		case r >= 'A' && r <= 'Z':
			return r - 'A' + 'a'
		}
		return '-'
	}, filepath.Base(dir))
	if len(base) > longest {
		base = base[:longest]
	}
	base = strings.Trim(base, "-")
	if base == "" {
		base = "run"
	}
	sum := sha256.Sum256([]byte(dir))
	return fmt.Sprintf("%s-%x", base, sum[:3])
}
