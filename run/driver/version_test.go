package driver

import (
	"context"
	"errors"
	"strings"
	"testing"

	"pestle/scenarios"
	"pestle/systems"
)

// unsupported is a system whose node is ready, and of a release that the harness cannot use.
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
	l := &live{system: unsupported{}, ctx: t.Context()}
	if err := l.find(t.Context(), systems.Node{Name: "broker-1"}); !errors.Is(err, errTooOld) || !errors.Is(err, systems.ErrMissing) {
		t.Errorf("the error is %v, want %v as a kind of ErrMissing", err, errTooOld)
	}
}

// The user is not sent to install a release that would be refused there.
func TestNamedUnsupportedReleaseIsRefused(t *testing.T) {
	host := newScripted(t)
	host.refuse = systems.ErrMissing
	plan := scenarios.Plan{Target: scenarios.Target{Kind: "redis", Version: "6.0.16"}}
	if _, err := Run(t.Context(), Options{Plan: plan, Dir: t.TempDir(), Host: host}); err == nil || !strings.Contains(err.Error(), "6.2 or later") {
		t.Errorf("the error is %v, want one that names the oldest supported release", err)
	}
}
