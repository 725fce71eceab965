package checker

import (
	"fmt"
	"strings"

	"pestle/history"
	"pestle/internal/runnote"
)

// recordExit records that a process exited or restarted.
func (c *Checker) recordExit(process string) {
	switch by := c.run.consumerByName[process]; {
	case by != nil:
		by.grant(connectionLost, c.run.now, c.run.now)
		c.recordConsumerLeft(by)
	case !c.run.isClient(process):
		c.run.onBrokers.of(c.run.brokers.of(process)).grant(connectionLost, c.run.now, c.run.now)
	}
}

// note dispatches a note event to the properties that use it. Purely informational notes
// are ignored.
func (c *Checker) note(e *history.Event) error {
	p, by := c.run.producerByName[e.Src], c.run.consumerByName[e.Src]
	switch e.What {
	case history.NoteStarted:
		if p != nil {
			p.started()
			delete(c.isolation.current, p.name)
		}
		if by != nil {
			by.connections, by.connected, by.credit = nil, 0, credit{}
			by.present, by.announced = true, true
			by.heldUntil = min(by.heldUntil, e.T)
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
			by.connects(c.run.brokers.of(e.Target), e.T)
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
			p.connected(c.run.brokers.of(e.Target), true)
			p.lastContact = e.T
		}
	case history.NoteStopped:
		c.recordExit(e.Src)
	case history.NoteDisconnected:
		if by != nil {
			c.refusals.consumerDisconnected(by, c.run.brokers.of(e.Target), e)
			by.links.of(c.run.brokers.of(e.Target)).grant(connectionLost, e.T, e.T)
			by.connected--
			c.recordConsumerLeft(by)
		}
		if p != nil {
			c.refusals.producerDisconnected(p, c.run.brokers.of(e.Target), e)
			p.connected(c.run.brokers.of(e.Target), false)
		}
	case history.NoteReady:
		c.recoveries.recordReady(c.run.brokers.of(e.Target))
		c.recordFirstStart(c.run.brokers.of(e.Target))
	case history.NoteRestarted:
		broker := c.run.brokers.of(e.Target)
		c.recoveries.restarted(broker)
		c.run.restartWithDamage(broker)
		c.run.onBrokers.of(broker).recordRestart()
	case history.NoteExited, history.NoteCrashed, history.NoteAbsent:
		c.recoveries.noteOverdue()
		c.recordExit(e.Target)
		if !c.run.isClient(e.Target) {
			broker := c.run.brokers.of(e.Target)
			c.recoveries.failed(broker, e)
			c.recoveries.recordDown(broker, e.Target)
			c.finality.wentDown(broker)
			c.faultsChanged()
		}
	case history.NoteChanging, history.NoteAdded, history.NoteRemoved:
		return c.membership(e)
	case history.NoteLeads:
		c.run.recordLeader(e)
	case history.NoteStarved:
		c.recordStarvation(e)
	case history.NoteSettled:
		c.run.neighbourSetup = runnote.Read[runnote.Settled](e).Took
	case history.NoteMemory:
		c.memory.checkSample(c.run.brokers.of(e.Target), e)
	case history.NoteStorage:
		c.storage.checkSample(e)
	case history.NoteMistake:
		if p != nil {
			p.grant(invalidPublish, e.T, e.T)
		}
	case history.NoteForgot:
		return c.recordResponse(e)
	case history.NoteCredit:
		if by != nil {
			n := runnote.Read[runnote.Credit](e)
			by.credit = credit{known: true, count: int64(n.Ready), since: e.T}
			for _, s := range by.streams {
				s.answered = e.T // The consumer may have been unable to take messages until now.
			}
			if n.Ready == 0 {
				by.grant(resting, e.T, e.T+n.For)
				c.consuming.recordBreak(by, n.For)
			}
		}
	case history.NoteHungUp:
		if by != nil {
			by.grant(resting, e.T, e.T)
			by.hungUp = e.T
		}
	case history.NoteHolding:
		if by != nil {
			by.heldUntil = never
		}
	case history.NoteAnswering:
		if by != nil {
			by.heldUntil = e.T
		}
	case history.NoteDeaf:
		if by != nil {
			by.grant(notReading, e.T, e.T+runnote.Read[runnote.Deaf](e).For)
		}
	case history.NoteAssigned, history.NoteCommitted:
		return c.progress(e)
	case history.NoteTransactionRead, history.NoteCommitting:
		return c.transactionNote(p, e)
	case history.NoteOverrun:
		_, by, err := c.reader(e)
		if err == nil {
			c.flow.overrun(by, e)
		}
		return err
	case history.NoteFinishConfirmed:
		s, _, err := c.reader(e)
		if err == nil {
			c.confirmed.recordConfirmation(s, e)
		}
		return err
	case history.NoteFinishPending, history.NoteFinishTaken:
		s, _, err := c.reader(e)
		if err == nil {
			c.guarantee.slowFinishes.note(s, e)
			c.finality.noteSlowFinish(s, e)
		}
		return err
	case history.NoteKeyPut, history.NoteKeyDelete, history.NoteKeyAcked, history.NoteKeyRefused,
		history.NoteKeyFound, history.NoteKeysRead, history.NoteKeysStuck, history.NoteKeysUnreadable:
		return c.values.note(e)
	case history.NoteMalformed:
		return c.consume(e, true)
	case history.NoteGaveUp:
		return c.noteGaveUp(e)
	case history.NoteSentinel:
		return c.noteSentinel(e)
	case history.NoteDrained, history.NoteBacklog, history.NoteStored:
		return c.recordStatusPoll(e)
	case history.NoteHousekeeping:
		c.claims.recordHousekeeping(e)
	case history.NoteSlowStatus:
		c.drain.slowStatus = true
	case history.NoteRetention:
		return c.run.declareRetention(e)
	case history.NoteDeliveryLimit:
		return c.declareDeliveryLimit(e)
	case history.NoteKept:
		c.recordReadBack(e)
	case history.NoteReadBack:
		c.loss.readBack(c.run.topicNamed(e.Topic), e.T)
	case history.NoteReplicasAsked, history.NoteReplicaHas, history.NoteReplicaRead, history.NoteReplicasDone:
		return c.loss.replicas.note(c.run, e)
	case history.NoteReplicasKeep:
		c.run.keeping = keptMessages{declared: true, channel: strings.Clone(e.Channel)}
	case history.NoteRebooted:
		c.run.failedBoot = runnote.Read[runnote.Rebooted](e).After
	case history.NoteLeftOver:
		c.leftOver(e)
	case history.NoteLogged:
		c.loss.vanishings.logged(e)
	case history.NoteVanished:
		return c.vanished(e)
	case history.NoteUnreadable:
		c.run.topicNamed(e.Topic).unread = e.Topic + " could not be read back to its end: " + e.Text
	case history.NoteRequested:
		c.admin.recordRequest(e)
	case history.NoteCreated, history.NoteEmptied, history.NoteDeleted, history.NotePaused, history.NoteResumed:
		c.administer(e)
	case history.NoteWatched:
		c.invariants.watch(e)
	case history.NoteReplica:
		c.invariants.recordReplica(c.run.brokers.of(e.Target), e)
	case history.NoteInvariant:
		c.invariants.broken(e)
	default:
		return c.fileTrialNote(e)
	}
	return nil
}

// progress handles a history note that gives a consumer's assigned or committed offset in a
// Kafka-style partition.
func (c *Checker) progress(e *history.Event) error {
	s, by, err := c.reader(e)
	if err != nil {
		return err
	}
	place, isLog := c.run.placeOf(s.topic, e.Pos)
	switch {
	case !isLog:
		return fmt.Errorf("position %.80q must have the form <partition>/<offset>", e.Pos)
	case e.What == history.NoteCommitted:
		c.committing.commits(s, place, e)
	default:
		s.grant(reassignment, e.T, e.T)
		c.exclusive.begins(s, by, place, e)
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

// noteSentinel records a producer's last message. Earlier evidence that a channel was empty
// no longer counts, because it did not cover this message.
func (c *Checker) noteSentinel(e *history.Event) error {
	p, counter, err := c.ownID(e)
	if err != nil {
		return err
	}
	_, topic := p.compactForm(counter)
	if m := p.open[counter]; topic < 0 && (m == nil || m.acked == 0) {
		return fmt.Errorf("the producer's last message (sentinel) %s has not been acked", e.ID)
	}
	p.sentinel = counter
	for _, s := range c.run.streams {
		s.ending.proven = false
	}
	return nil
}

// recordStatusPoll handles the result of a status poll of a channel: the channel is empty, has a
// backlog, or still stores a given message.
func (c *Checker) recordStatusPoll(e *history.Event) error {
	s := c.run.streamNamed(e.Topic, e.Channel)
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
		c.drain.cutShort = c.drain.cutShort || e.Text == BacklogNotAwaited
		return nil
	}
	p, counter := c.run.sender(e.ID)
	if p == nil {
		return nil // No producer sent this ID, but that is a violation only once it is consumed.
	}
	if m := p.open[counter]; m != nil && m.topic == s.topic {
		if m.arrivals[s.slot].stored == 0 {
			c.loss.stored++
		}
		m.arrivals[s.slot].stored = e.T
		c.hazards.outages.readBack(m)
	} else if _, topic := p.compactForm(counter); topic >= 0 {
		p.compacted[counter/blockSize][counter%blockSize].inBatch = 0 // the checker's compact summary of a message cannot record that it is still stored
	}
	return nil
}
