package client

import (
	"maps"
	"slices"

	"pestle/broker/internal/guard"
	"pestle/broker/step"
)

// handedOut records which pull has received a message. The lease may have ended since.
type handedOut struct {
	pull  *step.Pull
	lease step.LeaseID
}

func (p *puller) noteHandedOut(x *httpPull) {
	if int64(len(p.handedOut)) > 2*p.held() {
		p.handedOut = slices.DeleteFunc(p.handedOut, func(h handedOut) bool { return p.sub.Serial(h.lease.MessageID()) != h.lease.Serial })
	}
	for _, m := range x.messages {
		p.handedOut = append(p.handedOut, handedOut{x.request.Pull, m.Lease})
	}
}

// cancelPull handles a step.ReqCancelPull for a client that has left or has lost its permission.
// Otherwise messages would be leased to nobody, and their timeouts would count as failures.
func (c *httpConsumers) cancelPull(now step.Time, r *step.Request, fx *step.Effects) {
	keys, meant := []uint64{r.Pull.Key}, func(x *step.Pull) bool { return x.Key == r.Pull.Key }
	if r.Pull.Key == 0 && r.Pull.Caller != 0 {
		keys, meant = slices.Sorted(maps.Keys(c.pulls)), func(x *step.Pull) bool { return x.Caller == r.Pull.Caller }
	}
	for _, key := range keys {
		if x := c.pulls[key]; x != nil && meant(x.request.Pull) {
			c.Config.Guards.Add(guard.PullCancelled)
			x.cancelled = true
			c.relay.EndPull(&x.Pull)
			x.messages = nil
		}
	}
	if p := c.pullers[pullerKey(r.Topic, r.Channel)]; p != nil {
		for _, h := range slices.Clone(p.handedOut) {
			if meant(h.pull) {
				c.Config.Guards.Add(guard.PullGivenBack)
				c.applyAnswer(now, p, step.LeaseAnswer{Lease: h.lease, Answer: step.Answer{Action: step.Postpone}})
			}
		}
	}
	fx.Reply(r.ID, "", "")
}
