//go:build !chaos

package brokercmd

import (
	"log/slog"

	"github.com/spf13/pflag"

	"pestle/broker/server"
	"pestle/broker/server/datadir"
)

// chaosFlags is empty in release builds. Only builds with the chaos tag have
// fault-injection flags.
type chaosFlags struct{}

func (chaosFlags) define(*pflag.FlagSet) {}

// machine returns the real data directory and the system clock for the broker.
func (chaosFlags) machine(path string, _ *slog.Logger) (datadir.FS, server.Clock, error) {
	dir, err := datadir.OpenDir(path)
	return dir, server.SystemClock(), err
}
