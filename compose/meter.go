package compose

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/docker/docker/api/types/container"

	"pestle/faults/proctree"
)

// This file measures how long a container waits for a CPU, which the engine does not report.

// Meter implements driver.Metering. It returns zeros while the process is down.
func (h *containedHost) Meter(ctx context.Context, process string) (ran, waited time.Duration) {
	meter, running := h.meters.Load(process)
	if !running {
		_, streams, err := h.byName[process].process.beginExec(ctx, container.ExecOptions{Cmd: []string{programPath, InsideCommand, meterTask}, AttachStdin: true})
		if err != nil {
			return 0, 0
		}
		meter = newDialogue(streams)
		h.meters.Store(process, meter)
	}
	answer, _ := meter.(*dialogue).ask(ctx) // an error leaves nothing to scan
	if _, err := fmt.Sscan(answer, &ran, &waited); err != nil {
		meter.(*dialogue).streams.Close()
		h.meters.Delete(process)
	}
	return ran, waited
}

// serveMeter answers with the times of the container's first process and its descendants.
func serveMeter(in io.Reader, out io.Writer) error {
	var m proctree.Meter
	return answerLines(in, out, func(string) (string, error) {
		ran, waited := m.Read(1)
		return fmt.Sprint(int64(ran), int64(waited)), nil
	})
}
