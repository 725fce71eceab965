package nats

import (
	"context"
	"fmt"
	"io"

	"pestle/systems"
	"pestle/systems/internal/gomodule"
)

// module is the Go module path of nats-server.
const module = "github.com/nats-io/nats-server/v2"

var (
	_ systems.Installer      = System{}
	_ systems.UpgradeLimiter = System{}
)

// Newest implements systems.Installer.
func (System) Newest(ctx context.Context) (string, error) { return gomodule.Newest(ctx, module) }

// CanUpgrade implements systems.UpgradeLimiter. A cluster is upgraded by at most one minor
// release at a time.
func (System) CanUpgrade(from, to string) bool {
	var major, minor int
	if _, err := fmt.Sscanf(from, "%d.%d", &major, &minor); err != nil {
		return from == to
	}
	if minor++; minor == 13 { // there was no release 2.13
		minor++
	}
	return !systems.Before(fmt.Sprintf("%d.%d", major, minor), to)
}

// Install implements systems.Installer.
func (System) Install(ctx context.Context, dir, version string, progress io.Writer) error {
	return gomodule.Build(ctx, dir, module, version, ".", progress)
}
