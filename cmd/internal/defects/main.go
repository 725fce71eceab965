// Command defects runs brokers with classic defects through each way of testing a broker. With the
// recommended scenario, a defect must fail the gate, or the gate must name its hazard as not tested.
//
// rows.go lists the brokers, ways.go the ways, and known.go the cells that are known to be wrong.
//
// Add a defect to rows.go, with the hazard that shows it, and give it a switch in the tiny broker,
// a planted bug, or both.
//
// After a fix, repeat only its cells, as in go run ./cmd/internal/defects -pestle ./pestle -out
// DIR 'never-syncs/*' '*/sweep'. With -resume, the command skips the cells that are right in DIR,
// and with -write it writes the page.
//
// If a defect passes although the gate claims its hazard, correct the hazard's evidence or its
// faults. known.go lists the misses that are still open, and may only shrink.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"
)

const usage = `Usage: go run ./cmd/internal/defects [flags] [ROW/WAY...]

Runs the named cells, or all, from the root of the repository. * stands for any characters.
It needs root, curl, Python, a Docker engine and Compose.
Exit codes: 0 every cell is right, 1 one is not, 2 an error.

Examples:
  go run ./cmd/internal/defects -pestle ./pestle 'never-syncs/*' '*/sweep'
  go run ./cmd/internal/defects -pestle ./pestle -out /tmp/defects -resume -write

Flags:
`

var errWrong = errors.New("wrong result")

type options struct {
	pestle, out   string
	seed          uint64
	parallel      int
	resume, write bool
}

func main() {
	var o options
	flag.StringVar(&o.pestle, "pestle", "pestle", "the `program` to test, built from this source tree")
	flag.StringVar(&o.out, "out", "", "`directory` for the builds, logs, runs and results (default: a new temporary one)")
	flag.Uint64Var(&o.seed, "seed", 1, "the first seed of each cell")
	flag.IntVar(&o.parallel, "parallel", 4, "the number of cells that run at once")
	flag.BoolVar(&o.resume, "resume", false, "skip the cells that have a right result in the directory of -out")
	flag.BoolVar(&o.write, "write", false, "write the table in "+resultsPage+" from the results in the directory of -out")
	flag.Usage = func() {
		fmt.Fprint(os.Stderr, usage)
		flag.PrintDefaults()
	}
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := o.run(ctx, flag.Args())
	stop()
	if err == nil {
		return
	}
	fmt.Fprintln(os.Stderr, "defects:", err)
	if errors.Is(err, errWrong) {
		os.Exit(1)
	}
	os.Exit(2)
}

func (o options) run(ctx context.Context, patterns []string) error {
	if o.parallel < 1 {
		return errors.New("-parallel must be at least 1")
	}
	cells, err := selectCells(patterns)
	if err != nil {
		return err
	}
	if err := o.resolvePaths(); err != nil {
		return err
	}
	out := store(o.out)
	if o.resume {
		cells = slices.DeleteFunc(cells, out.hasRightResult)
	}
	p := &programs{pestle: o.pestle, dir: filepath.Join(o.out, "programs")}
	if err := p.build(ctx, cells); err != nil {
		return err
	}
	fmt.Printf("The builds took %.0f CPU-seconds. Cells to run in %s: %d\n", p.cpu.Seconds(), o.out, len(cells))
	err = o.runCells(ctx, cells, p)
	if o.write {
		err = errors.Join(err, writePage(out))
	}
	return err
}

// allCells returns the cells that can run, by rows, so that those which run at once are of different ways.
func allCells() (cells []cell) {
	for _, r := range rows {
		for _, w := range ways {
			if c := (cell{r, w}); c.whyImpossible() == "" && !c.lacksBroker() {
				cells = append(cells, c)
			}
		}
	}
	return cells
}

// selectCells returns the cells that match a pattern, or all if there is none.
func selectCells(patterns []string) ([]cell, error) {
	if len(patterns) == 0 {
		return allCells(), nil
	}
	for _, pattern := range patterns {
		if !slices.ContainsFunc(allCells(), func(c cell) bool { return c.matches(pattern) }) {
			return nil, fmt.Errorf("no cell matches %q; write ROW/WAY with the names in rows.go and ways.go of cmd/internal/defects", pattern)
		}
	}
	return slices.DeleteFunc(allCells(), func(c cell) bool { return !slices.ContainsFunc(patterns, c.matches) }), nil
}

func (c cell) matches(pattern string) bool {
	matched, err := path.Match(pattern, c.String())
	return err == nil && matched
}

// resolvePaths makes the paths absolute, because each cell runs in a directory of its own.
func (o *options) resolvePaths() error {
	program, err := exec.LookPath(o.pestle)
	if err != nil {
		return fmt.Errorf("%w; build ./cmd/pestle, and name it with -pestle", err)
	}
	o.pestle, err = filepath.Abs(program)
	if err != nil {
		return err
	}
	if o.out == "" {
		o.out, err = os.MkdirTemp("", "defects")
		return err
	}
	o.out, err = filepath.Abs(o.out)
	return err
}

// runCells prints each cell's outcome as it ends. An error in one cell does not stop the others.
func (o options) runCells(ctx context.Context, cells []cell, p *programs) error {
	errs := make([]error, len(cells))
	slots := make(chan struct{}, o.parallel)
	var running sync.WaitGroup
	for i, c := range cells {
		slots <- struct{}{}
		if ctx.Err() != nil {
			break
		}
		running.Go(func() {
			defer func() { <-slots }()
			errs[i] = o.runCell(ctx, c, p)
		})
	}
	running.Wait()
	return errors.Join(append(errs, ctx.Err())...)
}

func (o options) runCell(ctx context.Context, c cell, p *programs) error {
	const line = "%-38s %-12s %s\n"
	out := store(o.out)
	log := filepath.Join(out.dirOf(c), "seed-*", logFile)
	began := time.Now()
	r, err := out.run(ctx, c, p, o.seed)
	if err != nil {
		fmt.Printf(line, c, "ERROR", err)
		return fmt.Errorf("%s: %w; see %s", c, err, log)
	}
	got, why := c.judge(r.observation)
	if r.Seed != o.seed {
		why += fmt.Sprintf(" (seed %d)", r.Seed)
	}
	fmt.Printf(line, c, got, fmt.Sprintf("%3.0f s, %3.0f CPU-s  %s", time.Since(began).Seconds(), r.CPU.Seconds(), why))
	if !got.isRight() {
		return fmt.Errorf("%s: %w: %s; see %s", c, errWrong, why, log)
	}
	return nil
}
