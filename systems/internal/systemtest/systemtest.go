// Package systemtest is an integration test shared by all system adapters. It starts real
// nodes, uses the adapter's client, and kills the nodes midway. If the system is not
// installed, the test is skipped with installation instructions.
//
//	func TestSystem(t *testing.T) {
//		systemtest.Run(t, nats.System{Target: target.Target{Kind: "nats"}.Complete()}, 1, workload.FxRequeue)
//	}
package systemtest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"pestle/history/stream"
	"pestle/internal/testport"
	"pestle/internal/testsize"
	"pestle/systems"
	"pestle/workload"
)

// patience is the timeout for events that the test expects.
const patience = 2 * time.Minute

// site is a running instance of the system under test.
type site struct {
	*testing.T
	systems.System
	systems.Site
	running map[string]*exec.Cmd
}

// Run starts a system with the given number of nodes. It checks that the system accepts,
// delivers and redelivers messages, and that unfinished messages survive a kill of all
// nodes.
//
// The last argument is the consumer's response that triggers the redelivery. It is
// FxRequeue, or FxForget (never respond) for a system that redelivers only after a timeout.
// Pass FxFinish for a Kafka-style log, which does not redeliver.
func Run(t *testing.T, system systems.System, nodes int, back workload.EffectKind) {
	s := startSite(t, system, nodes)
	if version := system.Version(t.Context(), s.Nodes[0]); version == "" || strings.Contains(version, "unknown") {
		t.Errorf("its version is %q", version)
	}
	s.eventually("create the topic", func(ctx context.Context) error { return system.Create(ctx, s.Nodes[0], "orders", "") })
	for range 2 { // creating an existing channel must succeed
		s.eventually("create a channel", func(ctx context.Context) error { return system.Create(ctx, s.Nodes[0], "orders", "shared") })
	}

	s.inventory()

	producer := s.connect(workload.ClientConfig{Name: "producer-1", Channels: []string{"shared"}, MsgTimeout: int64(5 * time.Second)})
	for counter := uint64(1); counter <= 4; counter++ {
		producer.publish(counter)
	}
	consumer := s.connect(workload.ClientConfig{Name: "consumer-1", Topic: "orders", Channel: "shared", InFlight: 2, MsgTimeout: int64(5 * time.Second)})
	first := consumer.delivery(1)
	consumer.Carry(workload.Effect{Kind: back, Token: first.Token})
	more := 4 // deliveries still expected: three new messages and the redelivery
	if back == workload.FxFinish {
		more--
	}
	for range more {
		d := consumer.finish()
		if again := string(d.Body) == string(first.Body); again != (d.Attempts == 2) || again && d.Position != first.Position {
			t.Errorf("%q has position %s and attempts=%d; only message 1, at %s, was requeued once", d.Body, d.Position, d.Attempts, first.Position)
		}
	}
	s.waitForBacklog(0)
	consumer.stop()

	producer.publish(5)
	s.waitForBacklog(1)
	s.readReplicas("message 5")
	s.kill()
	s.up()
	consumer = s.connect(workload.ClientConfig{Name: "consumer-1", Topic: "orders", Channel: "shared", InFlight: 2, MsgTimeout: int64(5 * time.Second)})
	for string(consumer.finish().Body) != "message 5" { // messages finished just before the kill may be redelivered
	}
	s.eventually("finish all", func(ctx context.Context) error {
		for len(consumer.events) > 0 {
			if e := <-consumer.events; e.Kind == workload.EvDelivery {
				consumer.Carry(workload.Effect{Kind: workload.FxFinish, Token: e.Delivery.Token})
			}
		}
		return s.checkBacklog(ctx, 0)
	})
	consumer.stop()
	producer.publish(6)
	s.readBack(6)
	s.inventory()
	if !testing.Short() { // the capability checks are slow: they wait for delayed messages and a message timeout
		s.capabilities(producer)
	}
}

// startSite starts the nodes, or skips the test if the system is not installed.
func startSite(t *testing.T, system systems.System, nodes int) *site {
	testsize.Integration(t)
	s := &site{T: t, System: system, running: map[string]*exec.Cmd{}}
	s.Dir = t.TempDir()
	for number := 1; number <= nodes; number++ {
		s.Nodes = append(s.Nodes, systems.Node{Name: fmt.Sprintf("broker-%d", number), Number: number, Endpoints: endpoints(t)})
	}
	if _, err := system.Command(s.Nodes[0], s.Site); errors.Is(err, systems.ErrMissing) {
		t.Skip(err)
	}
	for _, n := range s.Nodes {
		s.must(os.MkdirAll(s.Data(n), 0o755))
	}
	s.must(system.Prepare(t.Context(), s.Site))
	companions, err := system.Companions(s.Site)
	s.must(err)
	for _, c := range companions {
		s.start(c.Name, c.Command)
	}
	s.up()
	return s
}

// inventory checks that every node of a systems.Inventory distinguishes existing topics and
// channels from missing ones.
func (s *site) inventory() {
	s.Helper()
	inventory, ok := s.System.(systems.Inventory)
	if !ok {
		return
	}
	for _, c := range []struct {
		topic, channel string
		exists         bool
	}{{"orders", "", true}, {"orders", "shared", true}, {"other", "", false}, {"orders", "other", false}} {
		for _, n := range s.Nodes {
			s.eventually("look for "+c.topic+"/"+c.channel, func(ctx context.Context) error {
				evidence, err := inventory.Missing(ctx, n, c.topic, c.channel)
				if errors.Is(err, errors.ErrUnsupported) {
					return nil
				}
				if err == nil && (evidence == "") != c.exists {
					err = fmt.Errorf("%s gives the evidence %q; it exists: %t", n.Name, evidence, c.exists)
				}
				return err
			})
		}
	}
}

// Recreated checks that a channel which only a consumer has created counts as lost, although it works.
func Recreated(t *testing.T, system interface {
	systems.System
	systems.Inventory
}) {
	s := startSite(t, system, 1)
	s.eventually("create the topic", func(ctx context.Context) error { return system.Create(ctx, s.Nodes[0], "orders", "") })
	consumer := s.connect(workload.ClientConfig{Name: "consumer-1", Topic: "orders", Channel: "lost", InFlight: 2, MsgTimeout: int64(5 * time.Second)})
	defer consumer.stop()
	s.connect(workload.ClientConfig{Name: "producer-1"}).publish(1)
	consumer.finish()
	s.eventually("find the channel lost", func(ctx context.Context) error {
		evidence, err := system.Missing(ctx, s.Nodes[0], "orders", "lost")
		if err == nil && !strings.Contains(evidence, "was lost and then") {
			err = fmt.Errorf("the evidence is %q", evidence)
		}
		return err
	})
}

// readBack reads the topic from the start and checks that it holds at least the wanted
// number of messages. It skips systems that do not retain finished messages.
func (s *site) readBack(want int) {
	s.Helper()
	keeper, keeps := s.System.(systems.Keeper)
	if !keeps {
		return
	}
	s.eventually("read it back", func(ctx context.Context) error {
		positions := map[string]bool{}
		err := keeper.Kept(ctx, s.Nodes, "orders", func(_, position string) { positions[position] = true })
		if err == nil && len(positions) < want { // a retried send may be stored twice
			err = fmt.Errorf("it keeps %d messages, want %d or more", len(positions), want)
		}
		return err
	})
}

// endpoints returns unused loopback addresses for one node.
func endpoints(t *testing.T) systems.Endpoints {
	e := systems.Endpoints{TCP: testport.Address(t), HTTP: testport.Address(t), Peer: testport.Address(t)}
	e.Call = e.HTTP
	return e
}

func (s *site) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

// up starts all nodes, and waits until they are ready.
func (s *site) up() {
	s.Helper()
	for _, n := range s.Nodes {
		c, err := s.Command(n, s.Site)
		s.must(err)
		s.start(n.Name, c)
	}
	for _, n := range s.Nodes {
		s.eventually("start "+n.Name, func(ctx context.Context) error {
			if ready, _ := s.Ready(ctx, n); !ready {
				return errors.New("it is not ready")
			}
			return nil
		})
	}
}

func (s *site) start(name string, c systems.Command) {
	s.Helper()
	path := filepath.Join(s.Dir, name+".log")
	log, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	s.must(err)
	defer log.Close()
	cmd := exec.Command(c.Args[0], c.Args[1:]...)
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), c.Env...), log, log
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	s.must(cmd.Start())
	s.running[name] = cmd
	s.Cleanup(func() {
		killGroup(cmd)
		if s.Failed() {
			text, _ := os.ReadFile(path)
			s.Logf("%s ends:\n%s", path, lastLines(string(text)))
		}
	})
}

// lastLines returns the end of a log. It shortens long lines, which name their cause first.
func lastLines(log string) string {
	const count, width = 15, 400
	lines := strings.FieldsFunc(log, func(r rune) bool { return r == '\n' || r == '\r' })
	lines = lines[max(0, len(lines)-count):]
	for i, line := range lines {
		lines[i] = line[:min(len(line), width)]
	}
	return strings.Join(lines, "\n")
}

// killGroup kills a process and its children. The process may have exited already.
func killGroup(cmd *exec.Cmd) {
	_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
	_ = cmd.Wait()
}

// kill sends SIGKILL to all nodes.
func (s *site) kill() {
	for _, n := range s.Nodes {
		killGroup(s.running[n.Name])
	}
}

func (s *site) eventually(what string, do func(context.Context) error) {
	s.Helper()
	for deadline := time.Now().Add(patience); ; time.Sleep(20 * time.Millisecond) {
		ctx, cancel := context.WithTimeout(s.Context(), 5*time.Second)
		err := do(ctx)
		cancel()
		if err == nil {
			return
		}
		if time.Now().After(deadline) || errors.Is(err, systems.ErrRefused) {
			s.Fatalf("%s: %v", what, err)
		}
	}
}

// waitForBacklog waits until the system reports exactly want unfinished messages.
func (s *site) waitForBacklog(want int64) {
	s.Helper()
	s.eventually("check the backlog", func(ctx context.Context) error { return s.checkBacklog(ctx, want) })
}

func (s *site) checkBacklog(ctx context.Context, want int64) error {
	survey := s.Survey(ctx, s.Nodes, "orders")
	if n, reported := survey.Left["shared"]; !reported || n != want || survey.Leader == "" {
		return fmt.Errorf("the system says %+v, want %d left and a leader", survey, want)
	}
	return nil
}

// client is a client of the system, together with the events that it reports.
type client struct {
	*testing.T
	workload.Client
	events chan workload.Event
}

func (s *site) connect(config workload.ClientConfig) client {
	s.Helper()
	for _, n := range s.Nodes {
		config.Brokers = append(config.Brokers, workload.Broker{Name: n.Name, Address: n.TCP})
	}
	events := make(chan workload.Event, 1000)
	c, err := s.Connect("", config, func(e workload.Event) { events <- e })
	s.must(err)
	return client{s.T, c, events}
}

// publish sends a message, retrying until it is acknowledged.
func (c client) publish(counter uint64) {
	c.Helper()
	for try := 1; ; try++ {
		c.Carry(workload.Effect{Kind: workload.FxSend, Topic: "orders", Deadline: stream.Now() + int64(2*time.Second),
			Sends: []workload.Send{{ID: workload.ID{Producer: 1, Counter: counter}, Try: try, Body: fmt.Appendf(nil, "message %d", counter)}}})
		switch e := c.wait(workload.EvAck, workload.EvFail, workload.EvUnknown); {
		case e.Kind == workload.EvAck:
			return
		case try == 100:
			c.Fatalf("message %d was not acknowledged: %s", counter, e.Text)
		}
		time.Sleep(50 * time.Millisecond)
	}
}

// wait returns the next event of one of the kinds.
func (c client) wait(kinds ...workload.EventKind) workload.Event {
	c.Helper()
	timeout := time.After(patience)
	for {
		select {
		case e := <-c.events:
			for _, kind := range kinds {
				if e.Kind == kind {
					return e
				}
			}
		case <-timeout:
			c.Fatalf("no event of the kinds %v came", kinds)
		}
	}
}

// finish waits for the next delivery and finishes it.
func (c client) finish() workload.Delivery {
	c.Helper()
	d := c.wait(workload.EvDelivery).Delivery
	c.Carry(workload.Effect{Kind: workload.FxFinish, Token: d.Token})
	return d
}

// delivery waits for the next delivery and checks that it is the first attempt of the given
// message.
func (c client) delivery(counter int) workload.Delivery {
	c.Helper()
	d := c.wait(workload.EvDelivery).Delivery
	if want := fmt.Sprintf("message %d", counter); string(d.Body) != want || d.Attempts != 1 || d.Position == "" {
		c.Fatalf("got %q from %q, attempts %d; want the first delivery of %s", d.Body, d.Position, d.Attempts, want)
	}
	return d
}

func (c client) stop() {
	c.Helper()
	c.Stop()
	c.wait(workload.EvStop)
}
