// Package cases runs the cases that test Pestle itself: a broken system must fail, and a sound one
// must pass. The commands defects and knowncases, and pestle track-record, each list their cases and
// judge the results. This package selects the cases, runs their commands, and writes their tables.
//
//	cases.Main("defects", usage, func(ctx context.Context, o cases.Options) error {
//		chosen, err := cases.Select(all, o.Patterns)
//		…
//		return cases.RunAll(ctx, chosen, 4, runCell)
//	})
package cases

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
)

// ErrWrong means that a case has run, and that Pestle has judged it wrongly.
var ErrWrong = errors.New("wrong result")

// Options are the flags and arguments that Main reads. The paths are absolute, because each case
// runs in a directory of its own.
type Options struct {
	Pestle, Out string
	Seed        uint64
	Patterns    []string
}

// Main is the main function of a command, which defines its further flags first. It exits with 1 if
// run returns ErrWrong, and with 2 after any other error.
func Main(name, usage string, run func(context.Context, Options) error) {
	var o Options
	flag.StringVar(&o.Pestle, "pestle", "pestle", "the `program` to test, built from this source tree")
	flag.StringVar(&o.Out, "out", "", "`directory` for the builds, logs, runs and results (default: a new temporary one)")
	flag.Uint64Var(&o.Seed, "seed", 1, "the first seed of each case")
	flag.Usage = func() {
		fmt.Fprint(os.Stderr, usage)
		flag.PrintDefaults()
	}
	flag.Parse()
	o.Patterns = flag.Args()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := o.resolvePaths(name)
	if err == nil {
		err = run(ctx, o)
	}
	stop()
	if err == nil {
		return
	}
	fmt.Fprintf(os.Stderr, "%s: %v\n", name, err)
	if errors.Is(err, ErrWrong) {
		os.Exit(1)
	}
	os.Exit(2)
}

func (o *Options) resolvePaths(command string) error {
	program, err := exec.LookPath(o.Pestle)
	if err != nil {
		return fmt.Errorf("%w; build ./cmd/pestle, and name it with -pestle", err)
	}
	o.Pestle, err = filepath.Abs(program)
	if err != nil {
		return err
	}
	if o.Out != "" {
		o.Out, err = filepath.Abs(o.Out)
		return err
	}
	o.Out, err = os.MkdirTemp("", command)
	if err != nil {
		return err
	}
	return os.Chmod(o.Out, 0o755) // PostgreSQL runs as another user
}

// Select returns the cases whose names match a pattern, or all if there is no pattern. A * stands for
// any characters but /. A pattern without a case is an error.
func Select[Case fmt.Stringer](all []Case, patterns []string) ([]Case, error) {
	isChosen := map[string]bool{}
	for _, pattern := range patterns {
		found := false
		for _, c := range all {
			matched, _ := path.Match(pattern, c.String()) // a malformed pattern matches nothing
			if matched {
				isChosen[c.String()] = true
				found = true
			}
		}
		if !found {
			return nil, fmt.Errorf("no case matches %q", pattern)
		}
	}
	return slices.DeleteFunc(slices.Clone(all), func(c Case) bool { return len(patterns) > 0 && !isChosen[c.String()] }), nil
}

// RunAll starts the cases in their order, with up to parallel of them at once. An error in one does not
// stop the others.
func RunAll[Case any](ctx context.Context, list []Case, parallel int, run func(Case) error) error {
	errs := make([]error, len(list))
	slots := make(chan struct{}, parallel)
	var running sync.WaitGroup
	for i, c := range list {
		slots <- struct{}{}
		if ctx.Err() != nil {
			break
		}
		running.Go(func() {
			defer func() { <-slots }()
			err := run(c)
			if err != nil {
				errs[i] = fmt.Errorf("%v: %w", c, err)
			}
		})
	}
	running.Wait()
	return errors.Join(append(errs, ctx.Err())...)
}
