package checker

import (
	"fmt"
	"slices"

	"pestle/history"
)

// phase handles the start of a phase. It opens and closes the quiet windows in which
// liveness is checked.
func (c *Checker) phase(e *history.Event) error {
	switch e.What {
	case history.PhaseQuiet:
		if c.quiet.announced {
			return fmt.Errorf("the previous quiet window has not ended")
		}
		c.quiet = quietWindow{announced: true}
		c.openWindow()
		return nil
	case history.PhaseQuietEnd:
		if !c.quiet.announced {
			return fmt.Errorf("no quiet window has started")
		}
		if c.quiet.open {
			c.producing.closed()
			c.consuming.closed()
		}
		c.quiet = quietWindow{}
		return nil
	case history.PhaseChaos:
		c.chaos = true
	case history.PhaseDrain:
		c.drain.begin(e.T)
	case history.PhaseVerify:
		c.drain.end(e.T)
		c.refusing.stopping = true
	case history.PhaseEnd:
		// An interrupted run can end in any phase. A quiet window that was cut short is not
		// checked.
		c.quiet = quietWindow{}
		return nil
	case history.PhaseWarmUp:
		if !c.cfg.Exact {
			c.boot = e.T - c.origin - c.neighbourSetup
		}
	case history.PhaseBoot, history.PhaseHeal:
	default:
		return fmt.Errorf("unknown phase")
	}
	if c.quiet.announced {
		return fmt.Errorf("the quiet window has not ended")
	}
	return nil
}

// faultsChanged handles a change in the set of active faults. It starts the liveness checks if no
// remaining fault can justify an outage.
func (c *Checker) faultsChanged() {
	if c.faults.active == 0 || c.mustBeAvailable() {
		c.producing.faultsCleared()
	}
	c.openWindow()
}

// recordExit records that a process exited or restarted.
func (c *Checker) recordExit(process string) {
	switch by := c.consumerByName[process]; {
	case by != nil:
		c.recordInstant(&by.record, lost)
		c.recordConsumerLeft(by)
	case c.producerByName[process] == nil:
		c.recordInstant(c.disruptions.of(c.brokers.of(process)), lost)
	}
}

// note dispatches a note event to the properties that use it. Purely informational notes
// are ignored.
func (c *Checker) note(e *history.Event) error {
	p, by := c.producerByName[e.Src], c.consumerByName[e.Src]
	switch e.What {
	case history.NoteStarted:
		if p != nil {
			p.started()
		}
		if by != nil {
			by.connections, by.connected, by.credit = nil, 0, credit{}
			for _, s := range by.streams {
				s.absent = false
			}
			c.polling.ends(by)
			if e.Try > 1 {
				c.recordExit(e.Src)
			}
		}
	case history.NoteConnected:
		if by != nil {
			by.connects(c.brokers.of(e.Target), e.T)
			for _, s := range by.streams {
				if s.maybeAbandoned {
					c.recordRecreated(s)
				}
				if s.firstReader == 0 {
					s.firstReader = e.T + 1
				}
			}
		}
		if p != nil {
			p.connected(c.brokers.of(e.Target), true)
			p.lastContact = e.T
		}
	case history.NoteStopped:
		c.recordExit(e.Src)
	case history.NoteDisconnected:
		if by != nil {
			c.refusing.consumerDisconnected(by, c.brokers.of(e.Target), e)
			c.recordInstant(by.links.of(c.brokers.of(e.Target)), lost)
			by.connected--
			c.recordConsumerLeft(by)
		}
		if p != nil {
			c.refusing.producerDisconnected(p, c.brokers.of(e.Target), e)
			p.connected(c.brokers.of(e.Target), false)
		}
	case history.NoteReady:
		c.back.recordReady(c.brokers.of(e.Target))
	case history.NoteRestarted:
		broker := c.brokers.of(e.Target)
		c.back.started(broker, false)
		c.disruptions.of(broker).recordRestart()
	case history.NoteExited, history.NoteCrashed, history.NoteAbsent:
		c.recordExit(e.Target)
		if !c.isClient(e.Target) {
			broker := c.brokers.of(e.Target)
			c.back.failed(broker, e)
			c.back.recordDown(broker, e.Target)
			c.finality.wentDown(broker)
			c.faultsChanged()
		}
	case history.NoteStarved:
		c.starved.add(e.T-e.Defer, e.T)
	case history.NoteSettled:
		c.neighbourSetup = e.Defer
	case history.NoteMemory:
		c.memory.checkSample(c.brokers.of(e.Target), e)
	case history.NoteStorage:
		c.storage.checkSample(e)
	case history.NoteMistake:
		if p != nil {
			p.mistaken = true
		}
	case history.NoteForgot:
		return c.recordResponse(e)
	case history.NoteCredit:
		if by != nil {
			by.credit = credit{known: true, count: int64(e.Size), since: e.T}
			for _, s := range by.streams {
				s.answered = e.T // The consumer may have had no capacity until now.
			}
			if e.Size == 0 {
				by.extendUntil(resting, e.T+e.Defer)
				c.consuming.recordBreak(by, e.Defer)
			}
		}
	case history.NoteHungUp:
		if by != nil {
			by.recordInstant(resting, e.T)
			by.hungUp = e.T
		}
	case history.NoteDeaf:
		if by != nil {
			by.extendUntil(stalled, e.T+e.Defer)
		}
	case history.NoteAssigned, history.NoteCommitted:
		return c.progress(e)
	case history.NoteOverrun:
		s, by, err := c.reader(e)
		if err == nil {
			c.flow.overrun(s, by, e)
		}
		return err
	case history.NoteMalformed:
		return c.consume(e, true)
	case history.NoteGaveUp:
		return c.noteGaveUp(e)
	case history.NoteSentinel:
		return c.noteSentinel(e)
	case history.NoteDrained, history.NoteBacklog, history.NoteStored:
		return c.recordStatusPoll(e)
	case history.NoteKept:
		c.recordReadBack(e)
	case history.NoteReadBack:
		c.loss.readBack(c.topicNamed(e.Topic), e.T)
	case history.NoteLogged:
		c.loss.vanishings.logged(e)
	case history.NoteVanished:
		return c.vanished(e)
	case history.NoteUnreadable:
		c.topicNamed(e.Topic).unread = e.Topic + " could not be read back to its end: " + e.Text
	case history.NoteCreated, history.NoteEmptied, history.NoteDeleted, history.NotePaused, history.NoteResumed:
		c.administer(e)
	case history.NoteWatched:
		c.inside.watch(e)
	case history.NoteInvariant:
		c.inside.broken(e)
	}
	return nil
}

// progress handles a note with a consumer's assigned or committed offset in a log.
func (c *Checker) progress(e *history.Event) error {
	s, by, err := c.reader(e)
	if err != nil {
		return err
	}
	place, isLog := c.placeOf(s.topic, e.Pos)
	switch {
	case !isLog:
		return fmt.Errorf("position %.80q must have the form <partition>/<offset>", e.Pos)
	case e.What == history.NoteCommitted:
		c.committing.commits(s, place, e)
	default:
		s.assignedAt = e.T
		c.owning.begins(s, by, place, e)
		c.polling.begins(by, place)
		c.committing.begins(s, place, e)
	}
	return nil
}

func (c *Checker) noteGaveUp(e *history.Event) error {
	p, counter, err := c.ownID(e)
	if err != nil {
		return err
	}
	m := p.open[counter]
	if m == nil || m.acked > 0 {
		return fmt.Errorf("a producer cannot give up on %s, which was already acked or never attempted", e.ID)
	}
	m.gaveUp = true
	c.producing.gaveUp(m)
	c.claims.gaveUpAfter(len(m.tries), c.cfg.MaxTries)
	return nil
}

// noteSentinel records a producer's last message. It invalidates all earlier proofs of a
// drain, because they did not cover this message.
func (c *Checker) noteSentinel(e *history.Event) error {
	p, counter, err := c.ownID(e)
	if err != nil {
		return err
	}
	_, topic := p.facts(counter)
	if m := p.open[counter]; topic < 0 && (m == nil || m.acked == 0) {
		return fmt.Errorf("the sentinel %s has not been acked", e.ID)
	}
	p.sentinel = counter
	for _, s := range c.streams {
		s.ending.proven = false
	}
	return nil
}

// recordStatusPoll handles the result of a status poll of a channel: the channel is empty, has a
// backlog, or still stores a given message.
func (c *Checker) recordStatusPoll(e *history.Event) error {
	s := c.streamNamed(e.Topic, e.Channel)
	switch {
	case s == nil:
		return fmt.Errorf("the plan has no channel %s/%s", e.Topic, e.Channel)
	case e.What == history.NoteDrained:
		c.loss.recordBacklog(s, e)
		c.drain.empty(s)
		return nil
	case e.What == history.NoteBacklog:
		c.loss.recordBacklog(s, e)
		c.drain.left[s.index] = e.Text
		return nil
	}
	p, counter := c.sender(e.ID)
	if p == nil {
		return nil // The ID was never sent, but it is no phantom until it is consumed.
	}
	if m := p.open[counter]; m != nil && m.topic == s.topic {
		if m.arrivals[s.slot].stored == 0 {
			c.loss.stored++
		}
		m.arrivals[s.slot].stored = e.T
	} else if _, topic := p.facts(counter); topic >= 0 {
		p.folded[counter/blockSize][counter%blockSize].inBatch = 0 // a folded message cannot record that it is stored
	}
	return nil
}

// recordReadBack records a message found when reading a topic back. An ID that was never attempted is
// reported only if a consumer receives it.
func (c *Checker) recordReadBack(e *history.Event) {
	if place, isLog := c.placeOf(c.topicNamed(e.Topic), e.Pos); isLog {
		c.places.holds(place, e)
	}
	p, counter := c.sender(e.ID)
	if p == nil {
		return
	}
	c.loss.kept++
	if _, topic := p.facts(counter); topic >= 0 {
		p.folded[counter/blockSize][counter%blockSize].kept = true
	} else if m := p.open[counter]; m != nil {
		m.kept = true
		for i := range m.arrivals {
			m.arrivals[i].stored = e.T
		}
	}
}

// administer records an admin operation on a topic or channel.
func (c *Checker) administer(e *history.Event) {
	t := c.topicNamed(e.Topic)
	c.refusing.administered = e.T + 1
	if e.Channel == "" {
		c.obeying.recordPause(&t.pausedAt, e)
		if e.What == history.NoteDeleted {
			t.logs = nil // A recreated topic restarts its positions.
			c.places.deleted(t)
		}
	}
	first := !slices.ContainsFunc(t.streams, func(s *stream) bool { return s.exists })
	for _, s := range t.streams {
		if e.Channel != "" && s.channel != e.Channel {
			continue
		}
		if e.Channel != "" || e.What == history.NoteDeleted { // Deleting a topic deletes its channels.
			c.obeying.recordPause(&s.pausedAt, e)
		}
		switch e.What {
		case history.NoteCreated:
			if e.Channel != "" {
				if !first && (!s.exists || s.gone) { // Creating a channel that already exists changes nothing.
					c.exempt(s, t.pausedAt)
				}
				s.exists, s.gone = true, false
			}
		case history.NoteDeleted:
			s.exists, s.gone = false, true
			c.pause(s, s.topic.pausedAt > 0) // A recreated channel is paused only if its topic is.
			c.recordDiscard(s, e)
		case history.NoteEmptied:
			c.recordDiscard(s, e)
		default:
			c.pause(s, e.What == history.NotePaused)
		}
	}
}

// recordDiscard records that a channel's messages were discarded. Its consumers may still be
// processing deliveries that the target has stopped counting as in flight.
func (c *Checker) recordDiscard(s *stream, e *history.Event) {
	held := s.topic.pausedAt
	if e.Channel == "" {
		held = 0
	}
	c.exempt(s, held)
	c.discardedAt, s.discardedAt = e.T+1, e.T+1
	if s.emptiedAt = 0; e.Channel == "" || held > 0 {
		return // The topic may still hold messages that the channel will get.
	}
	s.emptiedAt = e.T + 1
	c.obeying.emptied++
	for _, by := range s.consumers {
		by.links.of(anyBroker).extendUntil(stalled, e.T+c.lease())
	}
}

// exempt releases a channel from delivering the messages attempted so far. If held is not
// 0, it is the time when the topic was paused; later messages are still in the topic and
// must be delivered. The scan of all open messages is acceptable because admin operations
// are rare.
func (c *Checker) exempt(s *stream, held int64) {
	s.since = c.now
	for _, p := range c.producers {
		//det:orderfree each message is changed alone
		for _, m := range p.open {
			if m.topic != s.topic || held > 0 && m.firstAttempt() >= held {
				continue
			}
			if a := &m.arrivals[s.slot]; a.owed() {
				a.unowed = true
				m.missing--
				c.complete(m)
			}
		}
	}
}

// leavesWithin is the longest time, in ns, that a healthy target needs to notice that a
// consumer has connected or disconnected.
const leavesWithin = 300_000_000

// recordConsumerLeft records that a consumer may have left its channels. An ephemeral channel may then
// have been deleted, unless another healthy consumer is connected.
func (c *Checker) recordConsumerLeft(by *consumer) {
	for _, s := range by.streams {
		s.maybeAbandoned = s.maybeAbandoned || s.ephemeral && !slices.ContainsFunc(s.consumers, func(other *consumer) bool {
			since := c.now - failoverLag
			return other != by && other.connected > 0 && !other.since(since, anyDisruption) && !other.links.since(anyBroker, since, anyDisruption)
		})
		if s.ephemeral && len(c.brokers) == 1 && c.now <= by.hungUp+leavesWithin && !slices.ContainsFunc(s.consumers, func(other *consumer) bool { return other.connected > 0 }) {
			s.left = c.now + 1
		}
	}
}

// recordRecreated records that an ephemeral channel may have been recreated.
func (c *Checker) recordRecreated(s *stream) {
	if s.absentDuring = [2]int64{}; s.left > 0 && c.refusing.administered == 0 { // No admin operation can have created the channel.
		s.absentDuring = [2]int64{s.left + leavesWithin, c.now - leavesWithin}
	}
	s.left = 0
	s.maybeAbandoned, s.pausedAt, s.emptiedAt = false, 0, 0
	c.exempt(s, s.topic.pausedAt)
}

// pause records that a channel was paused or resumed. A paused channel is treated as if the
// links to its consumers were stalled.
func (c *Checker) pause(s *stream, paused bool) {
	if s.paused == paused {
		return
	}
	s.paused = paused
	c.consuming.each[s.index].paused = true
	for _, by := range s.consumers {
		for _, r := range []*record{&c.anywhere, by.links.of(anyBroker)} {
			if paused {
				r.begin(stalled)
			} else {
				r.end(stalled, c.now, false)
			}
		}
	}
}
