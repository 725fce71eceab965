package compose

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strings"

	"github.com/docker/docker/api/types/events"
	"github.com/docker/docker/api/types/filters"
)

// eventsName is the file in the run directory that logs the engine's events for the run's
// containers, one JSON object per line.
const eventsName = "docker.ndjson"

// containerEvent is one line of the file eventsName.
type containerEvent struct {
	Time      int64  `json:"time"` // ns since 1970, by the engine's clock
	Container string `json:"container"`
	Action    string `json:"action"`              // start, kill, die, oom, update, …
	Signal    string `json:"signal,omitempty"`    // set for kill events
	ExitCode  string `json:"exit_code,omitempty"` // set for die events
}

// eventLog records the engine's container events for one run.
type eventLog struct {
	file *os.File
	done chan struct{}
	stop context.CancelFunc

	err error // set before done is closed
}

// watch starts recording a run's container events in the file at path.
func (e *Engine) watch(ctx context.Context, run, path string) (*eventLog, error) {
	file, err := os.Create(path)
	if err != nil {
		return nil, fmt.Errorf("create the Docker event log: %w", err)
	}
	ctx, stop := context.WithCancel(ctx)
	v := &eventLog{file: file, stop: stop, done: make(chan struct{})}
	messages, failed := e.api.Events(ctx, events.ListOptions{Filters: filters.NewArgs(
		filters.Arg("type", string(events.ContainerEventType)), filters.Arg("label", labelRun+"="+run))})
	go v.follow(ctx, messages, failed)
	return v, nil
}

func (v *eventLog) follow(ctx context.Context, messages <-chan events.Message, failed <-chan error) {
	defer close(v.done)
	for {
		select {
		case m := <-messages:
			if strings.HasPrefix(string(m.Action), "exec_") { // several for each listing of effects
				continue
			}
			line, err := json.Marshal(containerEventOf(m))
			if err == nil {
				_, err = v.file.Write(append(line, '\n'))
			}
			if err != nil {
				v.err = fmt.Errorf("write the Docker event log: %w", err)
				return
			}
		case err := <-failed:
			if ctx.Err() == nil {
				v.err = fmt.Errorf("read events from the Docker engine: %w", err)
			}
			return
		}
	}
}

func containerEventOf(m events.Message) containerEvent {
	action, _, _ := strings.Cut(string(m.Action), ":") // drop the detail from actions such as "health_status: healthy"
	return containerEvent{
		Time: m.TimeNano, Container: m.Actor.Attributes["name"], Action: action,
		Signal: m.Actor.Attributes["signal"], ExitCode: m.Actor.Attributes["exitCode"],
	}
}

// close stops recording and closes the file.
func (v *eventLog) close() error {
	v.stop()
	<-v.done
	err := v.file.Close()
	if v.err != nil {
		return v.err
	}
	if err != nil {
		return fmt.Errorf("close the Docker event log: %w", err)
	}
	return nil
}
