package checker

import "pestle/history"

// processNote handles the notes about the starts, connections and exits of processes.
func (c *Checker) processNote(e *history.Event) error {
	switch e.What {
	case history.NoteStarted:
		c.recordClientStart(e)
	case history.NoteConnected:
		c.recordConnected(e)
	case history.NoteDisconnected:
		c.recordDisconnected(e)
	case history.NoteStopped:
		c.recordExit(e.Src)
	case history.NoteCutShort:
		c.run.suspected, c.run.isCutShort = nil, true
	case history.NoteUnread:
		if s := c.run.streamNamed(e.Topic, e.Channel); s != nil {
			c.consuming.close(s, resting)
			s.absent = true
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
	}
	return nil
}

// recordClientStart records that a client has started or restarted.
func (c *Checker) recordClientStart(e *history.Event) {
	if p := c.run.producerByName[e.Src]; p != nil {
		p.started()
		delete(c.isolation.current, p.name)
	}
	if by := c.run.consumerByName[e.Src]; by != nil {
		by.connections, by.connected, by.credit = nil, 0, credit{}
		by.present, by.announced, by.startedAt = true, true, e.T
		by.heldUntil = min(by.heldUntil, e.T)
		for _, s := range by.streams {
			s.absent = false
		}
		c.polling.ends(by)
		if e.Try > 1 {
			c.recordExit(e.Src)
		}
	}
}

// recordConnected records that a client has a working connection.
func (c *Checker) recordConnected(e *history.Event) {
	if by := c.run.consumerByName[e.Src]; by != nil {
		by.connects(c.run.brokers.of(e.Target), e.T)
		for _, s := range by.streams {
			if s.maybeAbandoned {
				c.recordRecreated(s)
			}
			if s.firstReader == 0 {
				s.firstReader = e.T + 1
			}
			c.run.recordReader(s, by)
		}
	}
	if p := c.run.producerByName[e.Src]; p != nil {
		p.connected(c.run.brokers.of(e.Target), true)
		p.lastContact = e.T
	}
}

// recordDisconnected records that a client has lost a connection.
func (c *Checker) recordDisconnected(e *history.Event) {
	if by := c.run.consumerByName[e.Src]; by != nil {
		c.refusals.consumerDisconnected(by, c.run.brokers.of(e.Target), e)
		by.links.of(c.run.brokers.of(e.Target)).grant(connectionLost, e.T, e.T)
		by.connected--
		c.recordConsumerLeft(by)
	}
	if p := c.run.producerByName[e.Src]; p != nil {
		c.refusals.producerDisconnected(p, c.run.brokers.of(e.Target), e)
		p.connected(c.run.brokers.of(e.Target), false)
	}
}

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
