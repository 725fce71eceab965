package compose

import (
	"context"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/docker/docker/api/types/container"

	"pestle/faults/proctree"
)

// This file measures how long a container waits for a CPU, which the engine does not report.

// meters measures the processes of a group for a harness that is in a container itself.
type meters struct {
	group     *podGroup
	dialogues sync.Map // the *dialogue with the meter of each running process
}

// Meter implements driver.Metering. It returns zeros while the process is down.
func (m *meters) Meter(ctx context.Context, process string) (ran, waited time.Duration) {
	meter, running := m.dialogues.Load(process)
	if !running {
		p := &m.group.byName[process].process
		if p.isDown() {
			return 0, 0
		}
		_, streams, err := p.beginExec(ctx, container.ExecOptions{Cmd: []string{programPath, InsideCommand, meterTask}, AttachStdin: true})
		if err != nil {
			return 0, 0
		}
		meter = newDialogue(streams)
		m.dialogues.Store(process, meter)
	}
	answer, _ := meter.(*dialogue).ask(ctx) // an error leaves nothing to scan
	if _, err := fmt.Sscan(answer, &ran, &waited); err != nil {
		meter.(*dialogue).streams.Close()
		m.dialogues.Delete(process)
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
