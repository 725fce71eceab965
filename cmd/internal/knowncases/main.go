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
	"flag"
	"fmt"
	"os"
	"path/filepath"

	"pestle/cmd/internal/cases"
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

type options struct {
	cases.Options
	turn uint
	json bool
}

func main() {
	var o options
	flag.UintVar(&o.turn, "turn", 0, fmt.Sprintf("run only one share of the cases; any %d positive numbers in a row cover all", turns))
	flag.BoolVar(&o.json, "json", false, "print each result as one line of JSON")
	cases.Main("knowncases", usage, o.run)
}

func (o *options) run(ctx context.Context, shared cases.Options) error {
	o.Options = shared
	all, err := loadCases(casesDir)
	if err != nil {
		return err
	}
	chosen, err := cases.Select(all, o.Patterns)
	if err != nil {
		return fmt.Errorf("%w; choose from %v", err, all)
	}
	if o.turn > 0 {
		chosen = shareOf(chosen, o.turn)
	}
	return cases.RunAll(ctx, chosen, 1, func(c knownCase) error { return o.runCase(ctx, c) })
}

func (o *options) runCase(ctx context.Context, c knownCase) error {
	w := workspace{knownCase: c, dir: filepath.Join(o.Out, c.Name), pestle: o.Pestle, seed: o.Seed}
	r, err := w.runBoth(ctx)
	if err == nil {
		err = o.print(c, r)
	}
	if err == nil && !c.accepts(r) {
		return fmt.Errorf("%w; the logs are in %s", cases.ErrWrong, w.dir)
	}
	return err
}

func (o *options) print(c knownCase, r result) error {
	if o.json {
		return json.NewEncoder(os.Stdout).Encode(r)
	}
	buggy, fixed := c.describe(r)
	_, err := fmt.Printf("%s\n  with the defect: %s\n  with the fix:    %s\n", c.Name, buggy, fixed)
	return err
}
