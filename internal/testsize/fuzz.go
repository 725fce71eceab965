package testsize

import (
	"flag"
	"testing"
)

// LimitMinimizing keeps a fuzz target with long inputs from stalling. The fuzzer minimizes every
// input that reaches new code, which takes time quadratic in its length, and by default tries
// nothing else for up to a minute each time. An explicit -fuzzminimizetime still applies.
func LimitMinimizing(f *testing.F) {
	f.Helper()
	const name = "test.fuzzminimizetime"
	given := false
	flag.Visit(func(one *flag.Flag) { given = given || one.Name == name })
	if given {
		return
	}
	if err := flag.Set(name, "100x"); err != nil {
		f.Fatal(err)
	}
}
