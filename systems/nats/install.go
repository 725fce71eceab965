package nats

import (
	"context"
	"io"

	"pestle/systems"
	"pestle/systems/internal/gomodule"
)

// module is the Go module path of nats-server.
const module = "github.com/nats-io/nats-server/v2"

var _ systems.Installer = System{}

// Newest implements systems.Installer.
func (System) Newest(ctx context.Context) (string, error) { return gomodule.Newest(ctx, module) }

// Install implements systems.Installer.
func (System) Install(ctx context.Context, dir, version string, progress io.Writer) error {
	return gomodule.Build(ctx, dir, module, version, ".", progress)
}
