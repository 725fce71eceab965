//det:ring0

package scenarios

import (
	"slices"
	"strconv"
	"strings"

	"pestle/checker"
	"pestle/internal/form"
	"pestle/systems/target"
)

// checkConsistency returns an error for the first contradiction between keys that are each
// valid on their own.
func (s Scenario) checkConsistency() error {
	return firstError(
		s.checkCompose(),
		s.checkTarget(),
		s.checkService(),
		s.checkFiles(),
		s.checkWorkload(),
		s.checkEpisodes(),
		s.checkGroups(),
		s.checkPhases(),
		s.checkReadReplicas(),
		s.checkRequirements(),
		s.checkFaultsForAllSizes(),
		s.checkWorlds(),
	)
}

// hasKey reports whether the scenario file contains the key.
func (s Scenario) hasKey(path string) bool {
	_, given := s.file.Where[path]
	return given
}

func (s Scenario) checkTarget() error {
	for _, t := range s.variants() {
		if s.hasKey("target.knobs") {
			t.Knobs = &Knobs{}
		}
		if key, why := t.Contradiction(); key != "" {
			return s.contradiction(key, "%s", why)
		}
	}
	return s.workloadSupported()
}

// choices returns the largest number of values listed for any target setting, and at least
// 1.
func (s Scenario) choices() int64 {
	most := 1
	//det:orderfree a maximum does not depend on the order
	for _, list := range s.settings {
		most = max(most, len(list))
	}
	return int64(most)
}

// maxOffered is the highest load of all producers together, in bytes per second. Their pending messages, and in
// the simulator the brokers' disks, are in memory.
const maxOffered = 1_000_000_000

func (s Scenario) checkWorkload() error {
	w := s.most
	if key, why := w.invalidName(s.Target); key != "" {
		return s.contradiction(key, "%s", why)
	}
	var names []string
	for i := range s.file.Count("workload.channels") {
		path := "workload.channels." + strconv.Itoa(i) + ".name"
		if slices.Contains(names, s.file.Text(path)) {
			return s.contradiction(path, "is %s, which is the name of an earlier channel", s.file.Text(path))
		}
		names = append(names, s.file.Text(path))
	}
	if w.ConsumeAfterChaos && len(names) > 1 {
		return s.contradiction("workload.channels", "has %d channels, but workload.consume: after-chaos allows only one, because only the first channel that is created gets the topic's backlog", len(names))
	}
	if w.AtMostOnce && w.Tries != 1 {
		return s.contradiction("workload.send.tries", "is %d, but at-most-once never sends a message twice; remove this key", w.Tries)
	}
	for _, t := range s.variants() {
		if err := w.checkIdempotent(t); err != nil {
			return s.contradiction("workload.delivery", "cannot be used: %v", err)
		}
	}
	p, rate := s.phases, s.file.Span("workload.producers.rate")
	payload := s.file.Span("workload.payload")
	if offered := int64(len(w.Producers)) * rate.Hi * (payload.Lo + payload.Hi) / 2; offered > maxOffered {
		return s.contradiction("workload.producers.rate", "offers %d MB/s with %d producers and this payload, but the limit is %d MB/s; lower it, workload.producers.count or workload.payload",
			offered/1e6, len(w.Producers), int64(maxOffered/1e6))
	}
	if can := s.acksWithin(p.WarmUpWithin, rate.Lo); p.WarmUpAcks > can {
		return s.contradiction("phases.warm_up.acks", "is %d, but the producers (%d at %d/s) send only %d messages in %s", p.WarmUpAcks, len(w.Producers), rate.Lo, can, form.FormatDuration(p.WarmUpWithin))
	}
	need := w.longestSend()
	if p.DrainWithin < need {
		return s.contradiction("phases.drain", "is %s, but a producer may need %s to complete its pending sends (see tries, timeout and backoff in workload.send)", form.FormatDuration(p.DrainWithin), form.FormatDuration(need))
	}
	if need += w.maxMessageDelay(); p.DrainWithin < need {
		return s.contradiction("phases.drain", "is %s, but the last messages may need %s to be sent and to wait for their deferral, requeue_delay or msg_timeout; make it longer", form.FormatDuration(p.DrainWithin), form.FormatDuration(need))
	}
	if w.Client == target.ByCommand && w.Discovery != "" {
		return s.contradiction("workload.discovery", "cannot be used with workload.client.command: a client program is given the address of every broker")
	}
	if w.Client != "" && w.Client != target.OverHTTP && w.Client != target.ByCommand && slices.ContainsFunc(features(), func(f feature) bool { return !s.switchedOff("features." + f.name) }) {
		return s.contradiction("features", "cannot be used with workload.client: %s, whose behaviour Pestle cannot change", w.Client)
	}
	return firstError(s.checkKeys(), s.checkOneChannel(), s.checkMessageDelays(), s.consumersKeepUp())
}

// consumersKeepUp rejects a channel whose consumers are too slow to finish all messages
// before the run ends. The estimate is lenient. It assumes that faults prevent a quarter of
// the publishes, and that an ack takes 10 ms.
func (s Scenario) consumersKeepUp() error {
	rate := min(s.file.Span("workload.producers.rate").Lo, 100*s.file.Span("workload.producers.pending").Lo)
	sent := s.acksWithin(s.phases.Chaos, rate)
	for i := range s.file.Count("workload.channels") {
		at := "workload.channels." + strconv.Itoa(i)
		work := s.file.Span(at + ".work").Lo
		if work == 0 {
			continue
		}
		// Estimate how many messages the consumers can finish. Processing one takes half
		// the maximum work time on average. A message whose processing outlasts the message
		// timeout does not count, because it is redelivered.
		lease := s.file.Span("workload.msg_timeout").Lo
		done := min(lease, work) * 1000 / work * ((s.phases.Chaos + s.phases.DrainWithin) * 2 / work * s.file.Number(at+".consumers") * s.file.Span(at+".in_flight").Hi) / 1000
		if done < sent*3/4 {
			return s.contradiction(at+".work", "is %s, so the consumers can finish only about %d messages by the end of the drain phase, but about %d are sent; lower workload.producers.rate, or allow more consumers or in_flight", form.FormatDuration(work), done, sent)
		}
	}
	return nil
}

// checkMessageDelays checks the keys that delay the completion of messages: deferred
// publishes, and deliveries that consumers never answer.
func (s Scenario) checkMessageDelays() error {
	if by := s.file.Span("workload.defer.by"); by.Lo%millisecond != 0 || by.Hi%millisecond != 0 {
		return s.contradiction("workload.defer.by", "must be in whole milliseconds, which is the unit that NSQ uses")
	}
	for i := range s.file.Count("workload.channels") {
		at := "workload.channels." + strconv.Itoa(i)
		forget := s.file.Span(at + ".forget").Hi
		if forget > 0 && s.file.Span(at+".in_flight").Hi == 1 {
			return s.contradiction(at+".forget", "is up to %s, but with in_flight: 1 a message that the consumer ignores would block all others; set in_flight to 2 or more", form.FormatPercent(forget))
		}
	}
	return nil
}

// delayAdvice returns advice that lists the ways of delaying messages that the target
// supports.
func (s Scenario) delayAdvice() string {
	var ways []string
	if s.supports(target.Defer) {
		ways = append(ways, "workload.defer")
	}
	if s.supports(target.Requeue, target.RequeueDelay) {
		ways = append(ways, "a channel's requeue and requeue_delay keys")
	}
	if len(ways) == 0 {
		return s.Target.Kind + " cannot delay messages; remove not-early from properties"
	}
	return "set " + strings.Join(ways, ", or ")
}

// acksWithin returns how many messages all producers can send in length ns, if each sends
// rate messages per second.
func (s Scenario) acksWithin(length, rate int64) int64 {
	return int64(len(s.most.Producers)) * rate * (length / millisecond) / 1000
}

// maxSendTime returns the longest time that sending one message can take, including all
// retries and backoffs. It stops adding once the total exceeds an hour.
func maxSendTime(tries int, timeout, backoff int64) int64 {
	total := timeout
	for range tries - 1 {
		total += timeout + backoff
		if total > hour {
			return total
		}
		backoff *= 2
	}
	return total
}

func (s Scenario) checkPhases() error {
	every, length := s.file.Number("phases.quiet.every"), s.file.Number("phases.quiet.for")
	if length >= every {
		return s.contradiction("phases.quiet.for", "is %s, but a quiet window (a period without faults) begins every %s; make it shorter%s", form.FormatDuration(length), form.FormatDuration(every), s.defaultAdvice("phases.quiet.every", ", or set phases.quiet.every to more than its default"))
	}
	if recovery := s.phases.Recovery; recovery >= length && s.checksProgress() && s.hasQuietWindow() {
		return s.contradiction("phases.recovery", "is %s, but a quiet window lasts only %s, so progress could not be checked in it%s", form.FormatDuration(recovery), form.FormatDuration(length),
			s.defaultAdvice("phases.quiet.for", "; that length is the default, so increase phases.quiet.for, and keep phases.quiet.every longer than it"))
	}
	return nil
}

// hasQuietWindow reports whether a plan that checks progress has a quiet window.
func (s Scenario) hasQuietWindow() bool {
	return len(s.phases.Quiet) > 0 || len(s.groups()) > 0 || s.listsEpisodes()
}

// checkRequirements rejects required properties that the scenario could never check, and
// claims that it could never satisfy.
func (s Scenario) checkRequirements() error {
	if slices.Contains(s.properties, checker.NotEarly) && !s.most.delaysMessages() {
		return s.contradiction("properties", "include the not-early property, but no message is delayed: %s", s.delayAdvice())
	}
	if s.checksProgress() && !s.hasQuietWindow() {
		every, length := s.file.Number("phases.quiet.every"), s.file.Number("phases.quiet.for")
		shorten := "phases.quiet.every"
		if s.phases.Chaos <= 2*length { // phases.quiet.every must be longer than a window
			shorten += " and phases.quiet.for"
		}
		return s.contradiction("phases.chaos", "is %s and ends before the end of the first quiet window (%s to %s), where the progress properties are checked; make it longer, make %s shorter or leave those properties out",
			form.FormatDuration(s.phases.Chaos), form.FormatDuration(every), form.FormatDuration(every+length), shorten)
	}
	if defersAll(s.file) && slices.Contains(s.properties, checker.ConsumerProgress) {
		return s.contradiction("properties", "include consumer-progress, which cannot be checked: with workload.defer.share: 100%% no message waits for a consumer in a quiet window (a period without faults); remove that property")
	}
	if s.most.ConsumeAfterChaos {
		if slices.Contains(s.properties, checker.ConsumerProgress) {
			return s.contradiction("properties", "include consumer-progress, which cannot be checked: with workload.consume: after-chaos nothing is consumed in a quiet window (a period without faults); list only the other properties")
		}
		if slices.Contains(s.claims, checker.ClaimConsumerResumed) {
			return s.contradiction("claims", "include consumer-resumed-after-kill, which cannot occur: with workload.consume: after-chaos no consumer runs while faults are active")
		}
	}
	if s.most.AtMostOnce {
		for _, c := range []string{checker.ClaimRetriedFailedSend, checker.ClaimGaveUp} {
			if slices.Contains(s.claims, c) {
				return s.contradiction("claims", "include %s, which cannot occur: with at-most-once nothing is sent twice", c)
			}
		}
	}
	return nil
}
