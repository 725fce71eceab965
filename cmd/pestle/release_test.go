package main

import (
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

// Variables and configuration files can only set flags, so they cannot enable fault injection either.
func TestBrokerHasNoFlagThatInjectsFaults(t *testing.T) {
	broker, _, err := rootCommand().Find([]string{"broker"})
	if err != nil {
		t.Fatal(err)
	}
	broker.Flags().VisitAll(func(f *pflag.Flag) {
		if strings.HasPrefix(f.Name, "chaos") {
			t.Errorf("pestle broker accepts --%s", f.Name)
		}
	})
}
