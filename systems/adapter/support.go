package adapter

import (
	"errors"
	"fmt"
	"slices"

	"pestle/systems/target"
	"pestle/workload"
)

// Needs returns the capabilities that a client must have to execute the workload's request
// e. The list is empty for what every client supports: publishing one message and finishing
// a delivery.
func Needs(e workload.Effect) (needs []target.Capability) {
	need := func(c target.Capability, when bool) {
		if when {
			needs = append(needs, c)
		}
	}
	need(target.Defer, e.Kind == workload.FxSend && e.Delay > 0)
	need(target.Batch, e.Kind == workload.FxSend && len(e.Sends) > 1)
	need(target.BadPublish, e.Kind == workload.FxMistake)
	need(target.OtherTopics, e.Kind == workload.FxAside)
	need(target.Requeue, e.Kind == workload.FxRequeue)
	need(target.RequeueDelay, e.Kind == workload.FxRequeue && e.Delay > 0)
	need(target.Touch, e.Kind == workload.FxTouch)
	need(target.Forget, e.Kind == workload.FxForget)
	need(target.HangUp, e.Kind == workload.FxHangUp)
	need(target.Credit, e.Kind == workload.FxReady)
	need(target.StallReads, e.Kind == workload.FxPause)
	need(target.Unsubscribe, e.Kind == workload.FxLeave)
	return needs
}

// check returns an error if the request e needs a capability that is not implemented.
func check(e workload.Effect, implemented ...target.Capability) error {
	for _, c := range Needs(e) {
		if !slices.Contains(implemented, c) {
			return fmt.Errorf("%w: Pestle's client for this system does not implement %q (see pestle systems capabilities)", errors.ErrUnsupported, c)
		}
	}
	return nil
}

// mustSupport panics if the client does not support the request e. Ignoring the request, or
// treating it as an acknowledgement, would falsify the history and blame the system under
// test.
func mustSupport(c workload.Limited, e workload.Effect) {
	if err := c.Check(e); err != nil {
		panic(err)
	}
}

// Implementing limits a client to publishing single messages, finishing deliveries and the
// listed capabilities. The result is a workload.Limited that refuses every other request.
// List only what the client's Publish, Read and Answer callbacks really do.
func Implementing(c workload.Client, implemented ...target.Capability) workload.Client {
	return limited{c, implemented}
}

type limited struct {
	workload.Client
	implemented []target.Capability
}

// Check implements workload.Limited.
func (l limited) Check(e workload.Effect) error { return check(e, l.implemented...) }

// Carry implements workload.Client.
func (l limited) Carry(e workload.Effect) {
	mustSupport(l, e)
	l.Client.Carry(e)
}
