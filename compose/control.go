package compose

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"slices"
	"sync"
	"time"

	"pestle/faults"
	"pestle/faults/agent"
	"pestle/faults/control"
	"pestle/faults/disk/powerloss"
	"pestle/history/stream"
	"pestle/internal/rundir"
	"pestle/run/driver"
	"pestle/run/inject"
	"pestle/scenarios"
	"pestle/systems"
)

// retryEvery is the retry interval for a broker's fault injection port while the broker is
// still starting.
const retryEvery = 10 * time.Millisecond

// activeFaults tracks a broker's active disk and clock faults. They are implemented inside
// the broker process, so they must be injected again after a restart.
type activeFaults struct {
	mu   sync.Mutex
	list []faults.Fault

	live  bool // the broker process is running and owns its files
	dying bool // a power loss is being injected
}

func (t *activeFaults) index(ref int) int {
	return slices.IndexFunc(t.list, func(f faults.Fault) bool { return f.Ref == ref })
}

func (t *activeFaults) add(f faults.Fault) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.list = append(t.list, f)
}

func (t *activeFaults) remove(ref int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if i := t.index(ref); i >= 0 {
		t.list = slices.Delete(t.list, i, i+1)
	}
}

func (t *activeFaults) setLive(live bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.live, t.dying = live, false
}

// losePower records that a power loss is about to hit the broker. From then on its fault
// injection port must not be called.
func (t *activeFaults) losePower() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.dying = true
}

// withProcess calls ifUp if the broker is running, and ifDown if it is not. The broker can
// neither start nor lose power during the call. While a power loss is in progress,
// withProcess calls neither function and returns errDown.
func (t *activeFaults) withProcess(ifUp, ifDown func() error) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case !t.live:
		return ifDown()
	case t.dying:
		return errDown
	}
	return ifUp()
}

// ifActive calls the callback if the fault with this number is still active. The fault
// cannot be healed during the call.
func (t *activeFaults) ifActive(ref int, do func() error) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.index(ref) < 0 {
		return nil
	}
	return do()
}

// withControlPort returns the command of a process, changed so that Pestle's broker opens its
// control port if the run needs that.
func (g *podGroup) withControlPort(p scenarios.Process, command systems.Command) systems.Command {
	if p.Role != faults.Broker || !needsControlPort(g.layout.Plan) {
		return command
	}
	command.Args = append(slices.Clone(command.Args), "--chaos-address="+controlAddress().String())
	command.Args[1] = control.BrokerCommand
	return command
}

func controlAddress() netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), controlPort)
}

// control returns a client for a broker's fault injection port. The port is reachable only
// inside the broker's network namespace, so its sidecar agent relays the requests.
func (p *pod) control() *control.Client {
	return control.NewClientOver(func(ctx context.Context, method, path string, request []byte) (int, []byte, error) {
		a, err := p.agent.Call(ctx, agent.Request{Op: agent.Control, Relay: &agent.Relay{
			Port: controlPort, Method: method, Path: path, Body: string(request),
		}})
		switch {
		case err != nil:
			return 0, nil, err
		case a.Reply == nil:
			return 0, nil, errors.New("the broker's fault injection port sent no response through the network agent (the sidecar that relays requests to it)")
		}
		return a.Reply.Status, []byte(a.Reply.Body), nil
	})
}

// errDown means that the broker process is not running.
var errDown = errors.New("the broker process is not running")

// isUnreachable reports whether err means that the broker's fault injection port cannot be
// reached at the moment.
func isUnreachable(err error) bool {
	var unreached *agent.RemoteError // the broker's sidecar agent could not reach the port
	return errors.Is(err, errDown) || errors.As(err, &unreached)
}

// reach calls a broker's fault injection port, retrying while the port is unreachable. It
// returns errDown once the first callback reports that the process is not running.
func reach(ctx context.Context, down func() bool, call func() error) error {
	for {
		err := call()
		switch {
		case !isUnreachable(err):
			return err
		case down():
			return errDown
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(retryEvery):
		}
	}
}

// controlInjector injects disk and clock faults into Pestle's own broker, through its control port.
type controlInjector struct{ group *podGroup }

func (c controlInjector) unavailable(f faults.Fault) string { return c.group.onlyOwn(f) }

// Inject sends the fault to the control port. If the broker is down, it waits for the restart.
func (c controlInjector) Inject(ctx context.Context, f faults.Fault, seed uint64) (inject.Effect, error) {
	pod, err := c.group.pod(f.Target)
	if err != nil {
		return inject.Effect{}, err
	}
	pod.activeFaults.add(f)
	never := func() bool { return false }
	if err := reach(ctx, never, func() error { return pod.control().Impose(ctx, f, seed) }); err != nil {
		return inject.Effect{}, err
	}
	return inject.Effect{Evidence: "control port: injected"}, nil
}

// Sample asks the broker's control port whether a disk or clock fault has taken
// effect.
func (c controlInjector) Sample(ctx context.Context, f faults.Fault) (inject.Effect, error) {
	pod, err := c.group.pod(f.Target)
	if err != nil {
		return inject.Effect{}, err
	}
	s, err := pod.control().Status(ctx)
	for _, imposed := range s.Faults {
		if imposed.Ref == f.Ref && imposed.Bites > 0 {
			return inject.Effect{On: inject.OnTarget(f, true), MetMessages: imposed.MetMessages}, nil
		}
	}
	return inject.Effect{}, err
}

// reportLoggedEffects reports which faults took effect on a broker that has exited. It
// reads the broker's log, because the broker can no longer be asked.
func (g *podGroup) reportLoggedEffects(p *pod) {
	p.activeFaults.mu.Lock()
	list := slices.Clone(p.activeFaults.list)
	p.activeFaults.mu.Unlock()
	for _, f := range list {
		if e := g.loggedEffect(p, f); e.On != nil {
			g.dispatcher.Report(driver.Actuation{Ref: f.Ref, On: e.On, MetMessages: e.MetMessages, At: stream.Now()})
		}
	}
}

// loggedEffect searches a broker's log for evidence that a fault took effect.
func (g *podGroup) loggedEffect(p *pod, f faults.Fault) inject.Effect {
	log, _ := os.ReadFile(g.objects.logPath(p.Name)) // a missing log has no evidence
	hasLine := func(format string) bool { return bytes.Contains(log, fmt.Appendf(nil, format, f.Ref)) }
	return inject.Effect{On: inject.OnTarget(f, hasLine(control.Felt)), MetMessages: hasLine(control.MetMessages)}
}

// Heal heals a disk or clock fault through the broker's fault injection port. If the broker
// is down, the fault has already ended, and only damage to its files is left to repair.
func (c controlInjector) Heal(ctx context.Context, f faults.Fault) (inject.Effect, error) {
	pod, err := c.group.pod(f.Target)
	if err != nil {
		return inject.Effect{}, err
	}
	pod.activeFaults.remove(f.Ref)
	var out inject.Effect
	for {
		err := pod.activeFaults.withProcess(func() error {
			out, _ = c.Sample(ctx, f) // if the port cannot be reached, Lift says so
			bites, err := pod.control().Lift(ctx, f.Ref)
			out.Evidence = fmt.Sprintf("control port: healed, hits=%d", bites)
			if bites > 0 {
				out.On = []driver.Link{{Process: f.Target}}
			}
			return err
		}, func() error {
			out = c.group.loggedEffect(pod, f)
			out.Evidence = "the process had exited before the fault was healed"
			return c.group.healAtRest(f)
		})
		if !isUnreachable(err) {
			return out, err
		}
		select {
		case <-ctx.Done():
			return out, err
		case <-time.After(retryEvery):
		}
	}
}

// healAtRest repairs the files of a stopped broker that a fault damaged, before the broker
// restarts.
func (g *podGroup) healAtRest(f faults.Fault) error {
	if spec, _ := faults.Find(f.Kind); spec.Class != faults.OfMedia {
		return nil
	}
	return control.Mend(rundir.Data(g.layout.Dir, f.Target), f.Ref)
}

// reinject injects the still active faults into a restarting broker. It skips fsync errors
// and short writes, because those are what made the broker exit.
func (g *podGroup) reinject(ctx context.Context, p *pod) error {
	p.activeFaults.mu.Lock()
	list := slices.Clone(p.activeFaults.list)
	p.activeFaults.mu.Unlock()
	for _, f := range list {
		if f.Kind == faults.FsyncError || f.Kind == faults.DiskWriteShort {
			continue
		}
		err := reach(ctx, p.process.isDown, func() error {
			return p.activeFaults.ifActive(f.Ref, func() error { return p.control().Impose(ctx, f, g.layout.Plan.SeedOf(f)) })
		})
		if errors.Is(err, errDown) {
			return nil // the broker exited again; it gets the faults at its next start
		}
		if err != nil {
			return fmt.Errorf("inject fault %d (%s) into the restarted %s: %w", f.Ref, f.Kind, p.Name, err)
		}
	}
	return nil
}

// loseUnsynced rolls back the data that a broker has written but not synced, and freezes
// its disk.
func (p *pod) loseUnsynced(ctx context.Context, seed uint64) (string, error) {
	p.activeFaults.losePower()
	var loss powerloss.Loss
	err := reach(ctx, p.process.isDown, func() error {
		var err error
		loss, err = p.control().PowerLoss(ctx, seed)
		return err
	})
	if errors.Is(err, errDown) {
		return "the process had already exited", nil
	}
	return fmt.Sprintf("control port: unsynced operations kept=%d torn=%d dropped=%d", loss.Kept, loss.Torn, loss.Dropped), err
}

// decode reads one JSON value of at most 1 MiB.
func decode(r io.Reader, into any) error {
	const longest = 1 << 20
	if err := json.NewDecoder(io.LimitReader(r, longest)).Decode(into); err != nil {
		return fmt.Errorf("decode the response: %w", err)
	}
	return nil
}
