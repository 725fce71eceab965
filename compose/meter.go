package compose

import (
	"context"
	"net"
	"time"

	"pestle/compose/internal/supervisor"
)

// This file measures how long a container waits for a CPU, which the engine does not report.

// meters measures the processes of a group for a harness that is in a container itself.
type meters struct{ group *podGroup }

// Meter implements driver.Metering. It returns zeros while the process is down.
func (m *meters) Meter(ctx context.Context, process string) (ran, waited time.Duration) {
	p := &m.group.byName[process].process
	if p.isDown() {
		return 0, 0
	}
	if p.supervision != nil {
		return p.supervision.meter(ctx)
	}
	_ = p.askResident(ctx, func(conn net.Conn) (err error) { // an error leaves the zeros
		ran, waited, err = supervisor.Meter(conn, supervisor.FirstProcess)
		return err
	})
	return ran, waited
}
