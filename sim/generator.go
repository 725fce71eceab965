package sim

import (
	"maps"
	"slices"

	"pestle/broker/step"
	"pestle/history"
	"pestle/history/queue"
	"pestle/run/generator"
	"pestle/sim/internal/network"
	"pestle/sim/internal/simhttp"
)

// listingTime is the part of the drain phase that the generator leaves for its final listing, and
// half of it is the part that the generator always leaves to the main workload.
const listingTime = 3 * second

// sideClients is a process that runs a generator, and implements generator.World. Network faults treat
// the one for the side topics like the main workload's first consumer, and spare the one for the tenants.
type sideClients struct {
	*process
	generator *generator.Rounds
	layout    layout

	timers       map[uint64]func() // by the argument of an evEffect
	timerIDs     uint64
	waiting      map[int]func(generator.Response) // by request ID
	unread       map[network.ConnID]int           // bytes that have arrived on each connection that is not being read
	guardsSeen   step.GuardCounts
	giveUpAt     int64 // when the drain phase stops waiting for the generator; 0 before that phase
	restingSince int64 // when the tenants last stopped; never while they work
}

// addSideClients adds the processes for the plan's tenants and side topics.
func (w *world) addSideClients() {
	if n := w.plan.Workload.Tenants; n > 0 {
		w.tenants = w.addGenerator("tenants", generator.Config{Seed: w.plan.Seed, Tenants: n, Inspector: &inspector{world: w}})
	}
	if kinds := w.plan.Workload.SideTopics; len(kinds) > 0 {
		config := generator.ConfigOf(w.plan, kinds)
		config.Process, config.FewKeys = queue.Clients, w.plan.Simulation.Thresholds["max_producers"] > 0
		config.SharedKeys = w.tuning.thresholds.MaxProducers
		config.Aims = w.plan.Simulation.AimedRequests
		w.side = w.addGenerator(queue.Clients, config)
		w.net.Timed = w.side.measurePacket
	}
}

func (w *world) addGenerator(name string, config generator.Config) *sideClients {
	s := &sideClients{
		process: w.add(name, "", 0),
		timers:  map[uint64]func(){}, waiting: map[int]func(generator.Response){}, unread: map[network.ConnID]int{},
	}
	s.node, s.generator = s, generator.NewRounds(config, s)
	return s
}

// faultName returns the name by which a network fault decides whether it hits the link between a
// process and its peer.
func (w *world) faultName(p, peer *process) string {
	if _, toBroker := peer.node.(*broker); toBroker && w.side != nil && p == w.side.process && len(w.plan.Workload.Consumers) > 0 {
		return w.plan.Workload.Consumers[0].Name
	}
	return p.name
}

// enterPhase starts the generator with the warm-up, and stops it with the drain phase. Tenants work
// only in the phases with faults. Like the next six methods, it accepts a nil receiver.
func (s *sideClients) enterPhase(now int64, phase string) {
	switch {
	case s == nil:
	case s == s.tenants:
		rest := phase != history.PhaseChaos && phase != history.PhaseQuietEnd
		if s.restingSince = min(s.restingSince, now); !rest {
			s.restingSince = never
		}
		if s.generator.RestTenants(rest); phase == history.PhaseVerify {
			s.generator.Abort()
		} else if !rest && !s.running {
			s.start(now)
		}
	case phase == history.PhaseWarmUp:
		s.start(now)
	case phase == history.PhaseDrain:
		s.giveUpAt = now + s.plan.Phases.DrainWithin - listingTime/2
		s.generator.Stop(s.giveUpAt - listingTime/2)
	case phase == history.PhaseVerify:
		s.generator.Abort()
	}
}

func (s *sideClients) isHost(h network.Host) bool { return s != nil && s.host == h }

// holdsDrain reports whether the drain phase must go on, because the generator has yet to list
// what is left.
func (s *sideClients) holdsDrain() bool {
	return s != nil && s.now() < s.giveUpAt && !s.generator.Done()
}

// mayDelete reports whether the generator may have deleted a topic a moment ago.
func (s *sideClients) mayDelete(topic string) bool {
	if s != nil && s == s.tenants {
		return generator.IsTenant(topic) && s.now()-s.plan.Phases.Recovery < s.restingSince
	}
	return s != nil && generator.Owns(topic) && !s.generator.Done()
}

// reactToPoint lets the clients act at a point. It also records changes of leader, around which
// a broker may forget a consumer's answer.
func (s *sideClients) reactToPoint(broker string, point step.Point) {
	if s == nil || !s.running || s.generator.Done() {
		return
	}
	s.generator.PassedAt(broker, point.String())
	if s.generator.Passed(point.String()); s == s.side && (point == step.PointLeadGained || point == step.PointLeadLost) {
		s.Note(history.Event{Ev: history.Note, What: history.NoteLeaderChanged, Target: broker})
	}
}

// reactToGuards lets the clients follow up the rare states that a broker has met in its last step.
func (s *sideClients) reactToGuards(broker string) {
	if s != nil && s.running && s.generator.Aims {
		s.tuning.guards.EachNewState(&s.guardsSeen, func(name string) { s.generator.PassedAt(broker, name) })
	}
}

// brokerExited fails the requests that a broker has not answered, as their connections would.
func (s *sideClients) brokerExited(b *broker) {
	if s == nil {
		return
	}
	s.generator.SentAway(b.name, 0, true)
	for _, id := range slices.Sorted(maps.Keys(s.waiting)) {
		if s.requests[id].broker == b.process {
			s.After(2*maxCallLatency, func() { s.answer(id, generator.Response{Status: generator.NoResponse}) })
		}
	}
}

func (s *sideClients) answer(id int, r generator.Response) {
	if then := s.waiting[id]; then != nil {
		delete(s.waiting, id)
		then(r)
	}
}

func (s *sideClients) boot(int64)         { s.generator.Start() }
func (s *sideClients) terminate(int64)    {}
func (s *sideClients) gone(int64, bool)   {}
func (s *sideClients) due() (int64, bool) { return 0, false }

func (s *sideClients) handle(now int64, in *input) {
	if in.event.Kind == evEffect {
		do := s.timers[in.event.A]
		delete(s.timers, in.event.A)
		do()
		return
	}
	switch n := &in.notice; n.Kind {
	case network.Connected:
		s.generator.Connected(generator.Conn(n.Conn))
	case network.Data:
		if _, stopped := s.unread[n.Conn]; stopped {
			s.unread[n.Conn] += len(n.Data)
		} else {
			s.net.Consumed(now, n.Conn, network.Dialer, len(n.Data))
		}
		s.generator.Received(generator.Conn(n.Conn), n.Data)
	case network.Closed, network.Refused:
		s.generator.Closed(generator.Conn(n.Conn))
	}
}

func (s *sideClients) Now() int64 { return s.now() }

func (s *sideClients) WallClock() int64 { return s.clock.Wall(s.now()) }

func (s *sideClients) After(delay int64, do func()) {
	s.timerIDs++
	s.timers[s.timerIDs] = do
	s.post(s.now()+delay, evEffect, s.timerIDs)
}

func (s *sideClients) Brokers() (names []string) {
	for _, b := range s.brokers {
		if b.ready && !b.removed {
			names = append(names, b.name)
		}
	}
	return names
}

func (s *sideClients) Dial(broker string) generator.Conn {
	return generator.Conn(s.net.Dial(s.now(), s.host, s.world.process(broker).host))
}

func (s *sideClients) Send(c generator.Conn, data []byte) {
	s.net.Send(s.now(), network.ConnID(c), network.Dialer, data)
}

func (s *sideClients) SetReading(c generator.Conn, reading bool) {
	id := network.ConnID(c)
	if !reading {
		s.unread[id] = 0
		return
	}
	s.net.Consumed(s.now(), id, network.Dialer, s.unread[id])
	delete(s.unread, id)
}

func (s *sideClients) Close(c generator.Conn) {
	delete(s.unread, network.ConnID(c))
	s.net.Close(s.now(), network.ConnID(c), network.Dialer)
}

func (s *sideClients) Ask(broker string, r generator.Request, answered func(generator.Response)) {
	id := len(s.requests)
	s.waiting[id] = answered
	s.submit(s.now(), &request{
		http: &simhttp.Request{Method: r.Method, Target: r.Target, Header: r.Header, Body: r.Body}, broker: s.world.process(broker),
		answered: func(response simhttp.Response) {
			// The model bounds the age of a member's state. A new node is not ready for clients until it has caught up.
			if r.IsGet() && s.brokerOf(s.world.process(broker)).isCatchingUpToJoin() {
				response = simhttp.Response{Status: generator.NoResponse}
			}
			s.answer(id, generator.Response(response))
		},
	})
	if r.AbandonAfter > 0 {
		s.After(r.AbandonAfter, func() {
			if s.waiting[id] != nil {
				s.submit(s.now(), &request{abandons: s.requests[id], broker: s.world.process(broker)})
				s.answer(id, generator.Response{Status: generator.NoResponse})
			}
		})
	}
}
