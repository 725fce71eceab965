package systemcheck

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"syscall"
	"time"

	properties "pestle/checker"
	"pestle/hazards"
)

// This file holds the steps that take a consumer or the nodes away.

func (c *checker) consumerExit() error {
	t, r, err := c.openTopic(c.Unit)
	if err != nil {
		return err
	}
	first, err := r.sendAndReceive()
	if err == nil {
		err = r.pipe.Close()
	}
	if handsOver := c.Target.WhyFragile(hazards.FragileHandover) == ""; handsOver {
		t.replaced++
	}
	if err == nil {
		r, err = t.consume(r.channel)
	}
	if err != nil {
		return err
	}
	again, err := r.receive(first.message, c.Unit+c.Patience, finding{request: "fetch", expected: "another delivery of the message that the first consumer never finished",
		advice: "Turn off the library's automatic acknowledgements, and acknowledge only in finish. If the system does not hand such a message to another consumer by itself, claim it in fetch."})
	if err != nil {
		return err
	}
	if again.Attempts == 0 && t.promisesOrder() && c.Target.Description.Promises.Order == string(properties.OrderPartition) {
		return &finding{request: "fetch", expected: `"attempts" above 1 in a redelivery, because promises.order is partition`, got: `no "attempts"`,
			advice: "Without that mark, a run takes a redelivery for a message that is out of order. Give the system's delivery count, or set promises.order to undisturbed."}
	}
	return r.expectAttempts(again, 2)
}

// expectNoAck sends a new message to nodes that cannot respond, and reports whether the
// client refused it.
func (t *topic) expectNoAck(state string) (m *message, refused bool, err error) {
	m = t.newMessage(usualSize)
	switch err := t.trySend(0, t.Unit, m); {
	case err == nil:
		return m, false, &finding{request: "send", expected: "an error, because every node is " + state, got: "an acknowledgement",
			advice: "Answer only after the system has confirmed the message. Otherwise a run blames the system for messages that it never had."}
	case isErrorAnswer(err):
		return m, isRefusal(err), nil
	default:
		return m, false, err
	}
}

// expectNoZero checks that survey does not call a channel empty while no node can respond.
func (t *topic) expectNoZero(state string) error {
	survey, err := t.admin.Survey(t.ctx, t.site.Nodes, t.name)
	if n, counted := survey.Left[t.channels[0]]; counted && n == 0 {
		return &finding{request: "survey", expected: `an error or no count, because every node is ` + state + " and a message is unfinished", got: fmt.Sprintf(`"left": {%q: 0}`, t.channels[0]),
			advice: "Leave a channel out of \"left\" while its count is unknown. A 0 ends the drain, and the run then reports the waiting messages as lost."}
	}
	if isErrorAnswer(err) {
		return nil
	}
	return err
}

// whileUnresponsive makes the checks that apply to paused and to killed nodes.
func (t *topic) whileUnresponsive(state string) (m *message, refused bool, err error) {
	if m, refused, err = t.expectNoAck(state); err == nil {
		err = t.expectNoZero(state)
	}
	if err == nil {
		err = t.expectNotReady("is " + state)
	}
	return m, refused, err
}

func (c *checker) pause() error {
	t, r, err := c.openTopic(longLease)
	if err != nil {
		return err
	}
	if _, err := r.sendAndReceive(); err != nil { // opens the producer's connection, and leaves a message unfinished
		return err
	}
	var m *message
	var refused bool
	err = c.whilePaused(func() (err error) {
		m, refused, err = t.whileUnresponsive("paused")
		return err
	})
	if err != nil {
		return err
	}
	if err := r.expectRecovery("were paused"); err != nil || !refused {
		return err
	}
	if err := r.expectNeverDelivered(m); err != nil {
		return err
	}
	// That refusal was true, perhaps only because the client timed out in a request that
	// precedes the publish. Pause the nodes in the middle of a send, to reach the publish.
	var suspects []*message
	for round := range pauseRounds {
		m, err := t.pauseWhileSending(time.Duration(round) * pauseStep)
		if err != nil {
			return err
		}
		if m != nil {
			suspects = append(suspects, m)
		}
	}
	if err := r.expectRecovery("were paused"); err != nil {
		return err
	}
	return r.expectNeverDelivered(suspects...)
}

// The number of pauses in the middle of a send, and how much later each begins than the last.
const (
	pauseRounds = 12
	pauseStep   = 700 * time.Microsecond
)

// pauseWhileSending sends messages without a break, and pauses the nodes the given time after
// the first answer. It returns the message whose send was then refused, if there is one.
func (t *topic) pauseWhileSending(after time.Duration) (refused *message, err error) {
	const mostSends = 50
	answered, done := make(chan struct{}), make(chan error, 1)
	go func() {
		var err error
		for n := 0; n < mostSends && err == nil; n++ {
			m := t.newMessage(usualSize)
			if err = t.trySend(0, t.Unit/4, m); isRefusal(err) {
				refused = m
			}
			if n == 0 {
				close(answered)
			}
		}
		if isErrorAnswer(err) {
			err = nil
		}
		done <- err
	}()
	<-answered
	time.Sleep(after)
	wait := sync.OnceValue(func() error { return <-done })
	err = cmp.Or(t.whilePaused(wait), wait())
	return refused, err
}

// expectNeverDelivered fetches for a while, and checks that no refused message has come.
func (r *consumer) expectNeverDelivered(refused ...*message) error {
	isRefused := func(d delivery) bool { return slices.Contains(refused, d.message) }
	for began := time.Now(); !slices.ContainsFunc(r.fetched, isRefused); time.Sleep(pollEvery) {
		if err := r.fetch(1); err != nil || time.Since(began) > r.Unit && !slices.ContainsFunc(r.fetched, isRefused) {
			return err
		}
	}
	return &finding{request: "send", expected: `an error without "refused", because the message was already on its way to a paused node`, got: `"refused": true, and the message was delivered later`,
		advice: `Set "refused" only if the message is certainly not stored: nothing was written to the connection, or the system rejected it. A timeout or a lost connection is an error without "refused".`}
}

// whilePaused calls do while all nodes are stopped by SIGSTOP.
func (c *checker) whilePaused(do func() error) error {
	for _, p := range c.nodes {
		_ = p.Signal(syscall.SIGSTOP) // AwaitStopped reports a node that has exited
		defer func() { _ = p.Signal(syscall.SIGCONT) }()
	}
	for _, p := range c.nodes {
		if err := p.AwaitStopped(); err != nil {
			return err
		}
	}
	return do()
}

// expectRecovery checks that the same producer and consumer exchange a message again.
func (r *consumer) expectRecovery(past string) error {
	var m *message
	r.finishAll = true
	err := r.eventually(r.Patience, func() error {
		m = r.newMessage(usualSize) // a new one each time, because a failed send may have been stored
		return failedCall(r.trySend(0, sendWithin, m), "send", "an acknowledgement after the nodes "+past+" and are back",
			"After an error, close the connection, and open a new one for the next send. Pestle does not restart a client when a node fails.")
	})
	if err != nil {
		return err
	}
	_, err = r.receive(m, r.Patience, finding{request: "fetch", expected: "a delivery of a new message after the nodes " + past + " and are back",
		advice: "Answer fetch with an error when the connection is lost; Pestle then sends open. After a timeout, close the producer's connection, so that a late response is not taken for that of the next send."})
	return err
}

func (c *checker) kill() error {
	t, r, err := c.openTopic(c.Unit)
	if err != nil {
		return err
	}
	stored := t.newMessage(usualSize)
	if err := t.send(0, stored); err != nil {
		return err
	}
	c.killNodes(c.site.Nodes...)
	_, _, err = t.whileUnresponsive("killed")
	if err := c.startNodes(c.site.Nodes...); err != nil {
		return withAdvice(err, "A node must start again from the data that a kill leaves behind. If the files of a killed node block its start, such as a lock or a PID file, remove them in a start script.")
	}
	if err != nil {
		return err
	}
	if err := r.expectRecovery("were killed"); err != nil {
		return err
	}
	_, err = r.receive(stored, c.Unit+min(c.Patience, 5*c.Unit), finding{request: "fetch", expected: "a delivery of the message that was acknowledged before the kill", warning: true,
		advice: "With these settings, runs fail on no-data-loss. That is right for unsafe settings. Otherwise make the node store its messages in {data} before it acknowledges them."})
	if err == nil && !slices.ContainsFunc(c.site.Nodes, c.storesData) {
		return &finding{request: "start", expected: "the node's files in {data}", got: "an empty {data}, although a message survived a kill",
			advice: "Pass {data} to the node. Power losses and disk faults do not reach files elsewhere, and the next run would find this run's messages."}
	}
	return err
}
