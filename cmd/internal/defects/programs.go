package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"pestle/cmd/internal/cases"
)

// programs are the binaries that the cells run.
type programs struct {
	pestle string // the build under test, without a defect
	dir    string // holds the others
	cpu    time.Duration
}

// tinyBroker has beanstalkd's name and a folder of its own, which the cells put on PATH.
func (p *programs) tinyBroker() string { return filepath.Join(p.dir, "path", "beanstalkd") }

// plantedBuild returns the path of a build of Pestle with a planted bug, which may be "".
func (p *programs) plantedBuild(bug string) string { return filepath.Join(p.dir, "pestle+"+bug) }

// environment makes Pestle take the tiny broker for beanstalkd, even if that is installed.
func (p *programs) environment() []string {
	return []string{
		"PATH=" + filepath.Dir(p.tinyBroker()) + string(os.PathListSeparator) + os.Getenv("PATH"),
		"XDG_CACHE_HOME=" + filepath.Join(p.dir, "cache"),
	}
}

// build compiles what the cells need, from the source tree in the current directory.
func (p *programs) build(ctx context.Context, cells []cell) error {
	if err := p.goBuild(ctx, "-o="+p.tinyBroker(), "./cmd/internal/defects/tinybroker"); err != nil {
		return err
	}
	var wanted []string
	for _, c := range cells {
		if c.needsPlantedBuild() && !slices.Contains(wanted, c.row.own.bug) {
			wanted = append(wanted, c.row.own.bug)
		}
	}
	if len(wanted) == 0 {
		return nil
	}
	// It has the bugs of all rows, so that any choice of cells finds the packages in Go's cache.
	shared, err := newSharedBuild(".", plantedBugs())
	if err != nil {
		return err
	}
	overlay, err := shared.writeOverlay(filepath.Join(p.dir, "overlay"))
	if err != nil {
		return err
	}
	for _, bug := range wanted {
		if err := p.goBuild(ctx, "-overlay="+overlay, "-ldflags=-s "+shared.linkerFlags(bug), "-o="+p.plantedBuild(bug), "./cmd/pestle"); err != nil {
			return err
		}
	}
	return nil
}

func plantedBugs() (names []string) {
	for _, r := range rows {
		if r.own != nil && r.own.bug != "" {
			names = append(names, r.own.bug)
		}
	}
	return names
}

// goBuild builds a static program with the flags of a release, so that the builds share a cache.
func (p *programs) goBuild(ctx context.Context, args ...string) error {
	cmd := exec.CommandContext(ctx, "go", append([]string{"build", "-trimpath", "-buildvcs=false"}, args...)...)
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOGC=400")
	output, err := cmd.CombinedOutput()
	p.cpu += cases.CPUOf(cmd)
	if err != nil {
		return fmt.Errorf("go build %s: %w\n%.2000s", strings.Join(args, " "), err, output)
	}
	return nil
}
