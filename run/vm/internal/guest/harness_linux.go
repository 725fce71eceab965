package guest

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"os"
	"runtime/debug"
	"time"

	"pestle/history"
	"pestle/history/stream"
	"pestle/internal/rundir"
	"pestle/internal/secret"
	"pestle/internal/worlds"
	"pestle/run/driver"
	"pestle/run/process"
	"pestle/run/vm/internal/mailbox"
	"pestle/run/vm/internal/message"
	"pestle/scenarios"
	"pestle/systems"
)

const (
	// cycle is the interval of the driver's main loop. It is longer than in the process world,
	// because a pass that finds nothing to do is expensive to emulate.
	cycle = 50 * time.Millisecond
	// sendEvery is the number of ticks between two transfers of the progress and the new output.
	sendEvery = 10
	gcPercent = 400
)

// harness runs a plan in the process world, and reports to the host.
type harness struct {
	host   *mailbox.Caller
	files  *sender
	plan   scenarios.Plan
	world  *process.Host
	cancel context.CancelCauseFunc

	nextTick int64 // on the monotonic clock
	ticks    int
}

func runHarness(ctx context.Context) error {
	debug.SetGCPercent(gcPercent)
	host, err := mailbox.Dial(mailbox.Harness)
	if err != nil {
		return err
	}
	job, err := readJob()
	if err != nil {
		return err
	}
	h := &harness{host: host, files: newSender(message.RunDir, host.Call)}
	if job.SelfTest {
		return h.end(message.End{Digest: digestWakeUps()}, nil)
	}
	outcome, err := h.run(ctx)
	return h.end(message.End{Outcome: outcome}, err)
}

func (h *harness) run(ctx context.Context) (driver.Outcome, error) {
	text, err := os.ReadFile(message.PlanFile)
	if err == nil {
		err = os.WriteFile(rundir.Plan(message.RunDir), text, 0o644)
	}
	if err == nil && secret.HasReference(string(text)) {
		err = h.fetchSecrets()
	}
	if err == nil {
		h.plan, err = scenarios.ReadPlan(rundir.Plan(message.RunDir))
	}
	if err != nil {
		return driver.Outcome{}, err
	}
	ctx, h.cancel = context.WithCancelCause(ctx)
	h.world = process.NewHost(message.Program)
	outcome, err := driver.Run(ctx, driver.Options{
		Plan: h.plan, Dir: message.RunDir, Host: h.world, SideTopics: h.plan.SideTopicsIn(worlds.VM), Cycle: cycleFor(h.plan),
		Secrets: h.plan.Hider(), // a search of the user's files would put them into the image
		Sink:    func(*history.Event) error { return nil },
		Progress: func(p driver.Progress) {
			if err := h.tick(p); err != nil {
				h.cancel(err)
			}
		},
	})
	if cause := context.Cause(ctx); !errors.Is(cause, context.Canceled) {
		err = errors.Join(err, cause)
	}
	return outcome, err
}

// fetchSecrets stores the values of the plan's secrets in the guest's run directory.
func (h *harness) fetchSecrets() error {
	response, err := h.host.Call([]byte{message.KindSecrets})
	if err != nil {
		return err
	}
	var values map[string]string
	if err := json.Unmarshal(response, &values); err != nil {
		return err
	}
	return rundir.WriteSecrets(message.RunDir, values)
}

// cycleFor returns a plan's driver.Options.Cycle. A fault that is timed from a send or an ack
// would miss its message with a long one.
func cycleFor(plan scenarios.Plan) time.Duration {
	for _, f := range plan.Faults {
		if after := f.Anchor.After; f.Aim > 0 || after != nil && (after.Acks > 0 || after.Attempts > 0) {
			return 0
		}
	}
	return cycle
}

// tick asks the host for an order, if it is time to. It runs on the driver's main loop.
func (h *harness) tick(p driver.Progress) error {
	now := stream.Now()
	if now < h.nextTick {
		return nil
	}
	h.nextTick = now - now%int64(message.TickEvery) + int64(message.TickEvery)
	response, err := h.host.Call(binary.LittleEndian.AppendUint64([]byte{message.KindTick}, uint64(now)))
	var order message.Order
	if err == nil && len(response) > 0 {
		err = json.Unmarshal(response, &order)
	}
	h.ticks++
	switch {
	case err != nil:
		return err
	case order.Interrupt:
		h.cancel(nil)
	case order.Exec != "":
		status, err := h.exec(order.Exec)
		return h.end(message.End{ExecStatus: status}, err)
	case h.ticks%sendEvery == 0:
		return errors.Join(h.files.sendGrowth(), h.send(message.KindProgress, p))
	}
	return nil
}

// end sends the run directory and the result. The host then ends the machine.
func (h *harness) end(end message.End, err error) error {
	end.Clock = stream.Now()
	if err = errors.Join(err, h.files.sendAll()); err != nil {
		end.Error, end.Missing = err.Error(), errors.Is(err, systems.ErrMissing)
	}
	return h.send(message.KindEnd, end)
}

func (h *harness) send(kind byte, value any) error {
	text, err := json.Marshal(value)
	if err == nil {
		_, err = h.host.Call(append([]byte{kind}, text...))
	}
	return err
}
