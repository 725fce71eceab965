// Command knowncases runs Pestle on services with a known defect, and on their fixed versions.
// testdata/cases.yaml lists the services.
//
// # Adding a case
//
// Add a folder with app.yaml to cmd/internal/knowncases/testdata, and an entry to cases.yaml
// there. The service reads buggy or fixed from VERSION. Its libraries come from requirements.txt,
// package.json or go.mod. If the fix is a newer library, name that in requirements-fixed.txt or
// fixed.mod. After a change to the standard faults, run the cases that it could affect.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
)

const (
	casesDir = "cmd/internal/knowncases/testdata"

	usage = `Usage: go run ./cmd/internal/knowncases [flags] [CASE...]

Runs the named cases, or all. A defect must fail at the right fault, and its fix must pass.
Exit codes: 0 no case is worse than it is known to be, 1 one is, 2 an error.

Examples:
  go run ./cmd/internal/knowncases -pestle ./pestle rq-blpop
  go run ./cmd/internal/knowncases -pestle ./pestle

Flags:
`
)

var errWrong = errors.New("wrong results")

type options struct {
	pestle, out string
	seed        uint64
	turn        uint
	json        bool
}

func main() {
	var o options
	flag.StringVar(&o.pestle, "pestle", "pestle", "the `program` to test")
	flag.StringVar(&o.out, "out", "", "`directory` for the libraries, logs and runs (default: a new temporary one)")
	flag.Uint64Var(&o.seed, "seed", 1, "the seed of each run")
	flag.UintVar(&o.turn, "turn", 0, fmt.Sprintf("run only one share of the cases; any %d positive numbers in a row cover all", turns))
	flag.BoolVar(&o.json, "json", false, "print each result as one line of JSON")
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
	fmt.Fprintln(os.Stderr, "knowncases:", err)
	if errors.Is(err, errWrong) {
		os.Exit(1)
	}
	os.Exit(2)
}

func (o options) run(ctx context.Context, names []string) error {
	all, err := loadCases(casesDir)
	if err != nil {
		return err
	}
	chosen, err := named(all, names)
	if err != nil {
		return err
	}
	if o.turn > 0 {
		chosen = shareOf(chosen, o.turn)
	}
	if err := o.resolvePaths(); err != nil {
		return err
	}
	var wrong []string
	for _, c := range chosen {
		w := workspace{knownCase: c, dir: filepath.Join(o.out, c.Name), pestle: o.pestle, seed: o.seed}
		r, err := w.runBoth(ctx)
		if err != nil {
			return fmt.Errorf("%s: %w", c.Name, err)
		}
		if err := o.print(c, r); err != nil {
			return err
		}
		if !c.accepts(r) {
			wrong = append(wrong, c.Name)
		}
	}
	if len(wrong) > 0 {
		return fmt.Errorf("%w for %s; the logs are in %s", errWrong, strings.Join(wrong, ", "), o.out)
	}
	return nil
}

// resolvePaths makes the paths absolute, because each case runs in a directory of its own.
func (o *options) resolvePaths() error {
	program, err := exec.LookPath(o.pestle)
	if err != nil {
		return fmt.Errorf("%w; build ./cmd/pestle, and name it with -pestle", err)
	}
	o.pestle, err = filepath.Abs(program)
	if err != nil {
		return err
	}
	if o.out != "" {
		o.out, err = filepath.Abs(o.out)
		return err
	}
	o.out, err = os.MkdirTemp("", "knowncases")
	if err != nil {
		return err
	}
	return os.Chmod(o.out, 0o755) // PostgreSQL runs as another user
}

func (o options) print(c knownCase, r result) error {
	if o.json {
		return json.NewEncoder(os.Stdout).Encode(r)
	}
	buggy, fixed := c.describe(r)
	_, err := fmt.Printf("%s\n  with the defect: %s\n  with the fix:    %s\n", c.Name, buggy, fixed)
	return err
}
