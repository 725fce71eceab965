package driver

import (
	"context"
	"errors"
	"strings"
	"testing"

	"pestle/scenarios"
	"pestle/systems"
)

// unsupported is a system whose node is ready but runs a version that the harness does not
// support.
type unsupported struct{ systems.System }

var errTooOld = errors.New("1.0 is too old")

func (unsupported) Ready(context.Context, systems.Node) (bool, string) { return true, "" }
func (unsupported) Version(context.Context, systems.Node) string       { return "1.0" }

func (unsupported) CheckVersion(version string) error {
	if version == "1.0" {
		return errTooOld
	}
	return nil
}

func TestRunningBrokerOfUnsupportedReleaseIsRefused(t *testing.T) {
	l := &runner{system: unsupported{}, ctx: t.Context()}
	if err := l.checkExternal(t.Context(), systems.Node{Name: "broker-1"}); !errors.Is(err, errTooOld) || !errors.Is(err, systems.ErrMissing) {
		t.Errorf("the error is %v, want %v as a kind of ErrMissing", err, errTooOld)
	}
}

// An unsupported version is rejected at once, instead of telling the user to install it.
func TestNamedUnsupportedReleaseIsRefused(t *testing.T) {
	host := newScripted(t)
	host.refuse = systems.ErrMissing
	plan := scenarios.Plan{Target: scenarios.Target{Kind: "redis", Version: "6.0.16"}}
	if _, err := Run(t.Context(), Options{Plan: plan, Dir: t.TempDir(), Host: host}); err == nil || !strings.Contains(err.Error(), "6.2 or later") {
		t.Errorf("the error is %v, want one that names the oldest supported release", err)
	}
}
