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
	"path/filepath"
	"slices"
	"time"

	"pestle/cmd/internal/cases"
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

type options struct {
	cases.Options
	parallel      int
	resume, write bool
}

func main() {
	var o options
	flag.IntVar(&o.parallel, "parallel", 4, "the number of cells that run at once")
	flag.BoolVar(&o.resume, "resume", false, "skip the cells that have a right result in the directory of -out")
	flag.BoolVar(&o.write, "write", false, "write the table in "+resultsPage+" from the results in the directory of -out")
	cases.Main("defects", usage, o.run)
}

func (o *options) run(ctx context.Context, shared cases.Options) error {
	o.Options = shared
	if o.parallel < 1 {
		return errors.New("-parallel must be at least 1")
	}
	cells, err := cases.Select(allCells(), o.Patterns)
	if err != nil {
		return fmt.Errorf("%w; write ROW/WAY with the names in rows.go and ways.go of cmd/internal/defects", err)
	}
	out := store(o.Out)
	if o.resume {
		cells = slices.DeleteFunc(cells, out.hasRightResult)
	}
	p := &programs{pestle: o.Pestle, dir: filepath.Join(o.Out, "programs")}
	if err := p.build(ctx, cells); err != nil {
		return err
	}
	fmt.Printf("The builds took %.0f CPU-seconds. Cells to run in %s: %d\n", p.cpu.Seconds(), o.Out, len(cells))
	err = cases.RunAll(ctx, cells, o.parallel, func(c cell) error { return o.runCell(ctx, c, p) })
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

// runCell prints a cell's outcome when it ends.
func (o *options) runCell(ctx context.Context, c cell, p *programs) error {
	const line = "%-38s %-12s %s\n"
	out := store(o.Out)
	log := filepath.Join(out.dirOf(c), "seed-*", logFile)
	began := time.Now()
	r, err := out.run(ctx, c, p, o.Seed)
	if err != nil {
		fmt.Printf(line, c, "ERROR", err)
		return fmt.Errorf("%w; see %s", err, log)
	}
	got, why := c.judge(r.observation)
	if r.Seed != o.Seed {
		why += fmt.Sprintf(" (seed %d)", r.Seed)
	}
	fmt.Printf(line, c, got, fmt.Sprintf("%3.0f s, %3.0f CPU-s  %s", time.Since(began).Seconds(), r.CPU.Seconds(), why))
	if !got.isRight() {
		return fmt.Errorf("%w: %s; see %s", cases.ErrWrong, why, log)
	}
	return nil
}
