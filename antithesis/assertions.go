package antithesis

import (
	"errors"
	"fmt"
	"slices"

	"pestle/checker"
	"pestle/reports/sdk"
	"pestle/sim/invariant"
)

// The commands' own assertions, in addition to the checker's properties. Do not reword their
// messages: Antithesis uses the message as the ID that identifies a property across test runs.
var (
	produced = sdk.Assertion{Message: "a producer did its work to the end", Kind: sdk.Sometimes, File: "antithesis/work.go"}
	consumed = sdk.Assertion{Message: "a consumer consumed", Kind: sdk.Sometimes, File: "antithesis/work.go"}
	drained  = sdk.Assertion{Message: "with faults stopped, everything acked is consumed within the bound", Kind: sdk.Always, File: "antithesis/drain.go"}
)

// assertions returns the assertions of all commands. They are declared up front so that one
// that is never reached is still reported.
func assertions() []sdk.Assertion {
	all := []sdk.Assertion{produced, consumed, drained}
	for _, rule := range invariant.StatisticsRules() {
		all = append(all, statsAssertion(rule))
	}
	return all
}

// assert writes the verdict to the assertion log. Antithesis fails a Sometimes assertion that is
// never true, so assert omits those that need evidence which the template does not collect.
func (g *commandEnv) assert(v checker.Verdict) error {
	var errs []error
	for _, p := range v.Properties {
		errs = append(errs, g.assertJudged([]checker.Property{p}, nil, slices.Contains(required(), p.Slug)))
	}
	claims := slices.DeleteFunc(slices.Clone(v.Claims), func(c checker.Claim) bool {
		return c.Name == checker.ClaimConsumerResumed || c.Name == checker.ClaimProducerKilledBetween // these need a reported kill
	})
	return errors.Join(append(errs, g.assertJudged(nil, claims, true))...)
}

// assertWindow asserts the property of a window in the middle of a test. The final command
// asserts that there was enough evidence.
func (g *commandEnv) assertWindow(w window) error {
	p := judgeProgress(w.Property, []window{w}, 0)
	return errors.Join(g.assertJudged([]checker.Property{p}, nil, false), violationOf(p))
}

func (g *commandEnv) assertJudged(properties []checker.Property, claims []checker.Claim, withSometimes bool) error {
	var errs []error
	wanted := func(a sdk.Assertion) bool { return withSometimes || a.Kind != sdk.Sometimes }
	declare := func(a sdk.Assertion) {
		if wanted(a) {
			errs = append(errs, g.assertions.Declare(a))
		}
	}
	hit := func(a sdk.Assertion, holds bool, details any) {
		if wanted(a) {
			errs = append(errs, g.assertions.Hit(a, holds, details))
		}
	}
	sdk.Judged(declare, hit, properties, claims)
	return errors.Join(errs...)
}

// violationOf returns an ErrViolation if the property has failed.
func violationOf(p checker.Property) error {
	if p.Status != checker.Fail {
		return nil
	}
	return fmt.Errorf("%w of %s (%d in total); the first: %s", ErrViolation, p.Slug, p.Total, p.Violations[0].Detail)
}
