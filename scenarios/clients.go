//det:ring0

package scenarios

import (
	"errors"
	"fmt"

	"pestle/workload"
)

// Channels lists the channels of the workload's topic, including the application's.
func (w Workload) Channels() []string {
	if demands := w.demands(); demands.HasService && !demands.OwnInputs {
		return append(w.channels(), demands.Channel)
	}
	return w.channels()
}

// Assumes returns a phrase for the clients to which the plan's result applies, or "" if the clients are the
// user's own, or have no choice.
func (p Plan) Assumes() string {
	if p.HasClientProgram() || !testsBroker(p.Target, p.Workload) {
		return ""
	}
	return p.Target.Assumes()
}

// Assumes is Plan.Assumes for the first size of the cluster, and the first value of each setting.
func (s Scenario) Assumes() string {
	if len(s.nodes) == 0 { // a mix has no target of its own
		return ""
	}
	p := Plan{Target: s.withNodes(s.nodes[0]).Target, Workload: s.most}
	p.Workload.Program = s.program
	return p.Assumes()
}

// checkIdempotent returns an error if the workload is idempotent, and its client cannot be that
// with the target.
func (w Workload) checkIdempotent(t Target) error {
	if why := t.RefusesIdempotence(w.Client); w.Idempotent && why != "" {
		return errors.New(why)
	}
	return nil
}

// preferIdempotence makes Pestle's own producers idempotent, if they retry and the target's
// settings prefer and allow that.
func (p *Plan) preferIdempotence() {
	if w := &p.Workload; w.Client == "" && !w.demands().OwnInputs && w.Tries > 1 && p.Target.PrefersIdempotence() && p.Target.RefusesIdempotence("") == "" {
		w.Idempotent = true
	}
}

// onlyDrives reports whether the workload only supplies a test of a service or a sweep with messages.
func (p Plan) onlyDrives() bool { return p.Demands().HasService || p.Files != nil }

// SetsRate reports whether the producers must reach their rate for the run to speak for its scenario.
func (p Plan) SetsRate() bool { return !p.onlyDrives() && !p.Workload.DefaultRate }

// Client returns the configuration of the named producer or consumer, or an error if the
// plan has no such client.
func (p Plan) Client(name string) (workload.Config, error) {
	w, demands := p.Workload, p.Demands()
	for _, producer := range w.Producers {
		if producer.Name == name {
			config := workload.ProducerConfig{
				ProducerPlan: producer, Topic: w.Topic, Channels: w.Channels(), MsgTimeout: w.MsgTimeout,
				Tries: w.Tries, Backoff: w.Backoff, Timeout: w.Timeout, Keys: w.Keys, Input: demands.Input, Caller: demands.OwnInputs,
				Recovery: min(p.Phases.Recovery, p.Phases.DrainWithin/2), // the rest is for the last messages
			}
			return config, nil
		}
	}
	for _, consumer := range w.Consumers {
		if consumer.Name == name {
			return workload.ConsumerConfig{ConsumerPlan: consumer, Topic: w.Topic, MsgTimeout: w.MsgTimeout, Once: w.AtMostOnce, SkipsMalformed: demands.SendsMalformed}, nil
		}
	}
	return nil, fmt.Errorf("plan: there is no producer or consumer %q", name)
}

// RetriesUntilRecovered reports whether the producers have no limit on their tries.
func (w Workload) RetriesUntilRecovered() bool { return w.Tries == workload.UntilRecovered }

// plannedTries returns the number of tries of one message for which a plan must have time.
func (w Workload) plannedTries() int {
	if w.RetriesUntilRecovered() {
		return workload.LeastTries
	}
	return w.Tries
}

// longestSend returns the time that the drain must allow for one message. An application's own
// inputs may still be retried when the drain ends.
func (w Workload) longestSend() int64 {
	if w.demands().OwnInputs {
		return w.Timeout
	}
	return maxSendTime(w.plannedTries(), w.Timeout, w.Backoff)
}
