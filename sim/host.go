package sim

import (
	"cmp"
	"errors"

	"pestle/broker/step"
	"pestle/faults"
	"pestle/history"
	"pestle/history/random"
	"pestle/run"
	"pestle/scenarios"
)

const (
	tryEvery   = 10 * millisecond // how often the harness looks how far an errand is
	probeEvery = 10 * millisecond // how often a starting broker is asked whether it answers
)

// host carries out what the machine of a run wants, and tells it what happens.
type host struct {
	lead     *run.Machine
	fx       run.Effects
	news     []run.Event // that the machine has not heard yet, in order
	harness  *random.Stream
	requests []request
	errands  []errand
	waited   [step.PointCount]bool
	active   []faults.Fault // that last for a time, and have begun
	operated int64          // when an operator did something last; 0: never

	injections func(faults.Kind) (injection, bool) // injectionOf
}

// The kinds of the host's events.
const (
	evProbe      uint8 = iota + 1 // a broker A of epoch B answers
	evReply                       // request A is answered
	evErrand                      // how far is errand A?
	evStatistics                  // the brokers are asked for their statistics
	evStates                      // it is compared what they hold
)

// conduct is the run.
func (w *world) conduct() {
	w.begin()
	w.run(never, func() bool { return false })
	w.note(history.Event{Ev: history.Phase, What: history.PhaseEnd})
}

// begin makes the machine, and takes its first step.
func (w *world) begin() {
	w.harness = random.New(w.seed, "harness")
	w.lead = run.New(run.Config{Plan: w.plan, Seed: w.seed})
	w.waited, w.injections = waitedPoints(w.plan.Faults), injectionOf
	w.note(history.Event{Ev: history.Note, What: history.NoteWatched})
	w.later(statesEvery, evStates, 0, 0)
	w.later(statisticsEvery, evStatistics, 0, 0)
	w.inform(run.Event{})
	w.settle()
}

// inform has something for the machine, once what happens now is through.
func (w *world) inform(ev run.Event) { w.news = append(w.news, ev) }

// settle steps the machine until it has heard everything.
func (w *world) settle() {
	for i := 0; i < len(w.news); i++ {
		w.fx.Reset()
		w.lead.Step(w.now(), w.news[i], &w.fx)
		for j := range w.fx.List {
			w.carryOut(w.now(), &w.fx.List[j])
		}
	}
	w.news = w.news[:0]
}

// carryOut does what the machine wants.
func (w *world) carryOut(now int64, e *run.Effect) {
	p := w.process(e.Process)
	switch e.Kind {
	case run.Write:
		w.sayLine(now, &e.Line)
		w.note(e.Line)
		if e.Line.Ev == history.Phase {
			w.tenants.phase(now, e.Line.What)
		}
		if e.Line.Ev == history.Phase && (e.Line.What == history.PhaseQuietEnd || e.Line.What == history.PhaseVerify) {
			w.weigh()
			w.lookForStrays(now)
		}
		if e.Line.Ev == history.Phase && e.Line.What == history.PhaseQuietEnd && w.plan.Phases.Silence == 0 {
			w.measure()
		}
	case run.Start:
		p.start(now)
	case run.Stop:
		p.post(now, evTerminate, 0)
	case run.Kill:
		p.kill(now, false)
	case run.Hush:
		p.post(now+w.harness.Between(minCallLatency, maxCallLatency), evHush, uint64(e.Until))
	case run.Drain:
		p.post(now+w.harness.Between(minCallLatency, maxCallLatency), evDrain, 0)
	case run.Impose:
		w.impose(now, e.Fault)
	case run.Lift:
		w.lift(now, e.Fault)
	case run.Create:
		if w.lead.Progress().Phase == history.PhaseBoot { // a late channel may be made in the midst of faults
			w.weigh()
		}
		w.create(now, e.Channels)
	case run.Operate:
		w.operate(now, e.Deed, e.Channels)
	case run.Look:
		w.inform(run.Event{Kind: run.Surveyed, Survey: w.survey()})
	case run.Replace:
		w.replace(now, w.brokerOf(w.process(e.Peer)), w.brokerOf(p))
	case run.Done:
		if e.Text != "" {
			w.fail(errors.New(e.Text))
		}
	}
}

// sayLine traces what the harness writes down of phases and faults.
func (w *world) sayLine(now int64, e *history.Event) {
	if e.Ev != history.Note {
		w.traceMoment(now, cmp.Or(e.Target, scenarios.Harness), harnessMoment(e), e.What, uint64(e.Ref))
	}
}

// note writes a history line of the harness.
func (w *world) note(e history.Event) {
	if e.What == history.NoteAbsent && e.Ev == history.Note {
		e.Text += "; its log ends: " + w.brokerOf(w.process(e.Target)).lastWords()
	}
	w.observed(w.now(), w.record.append(w.now(), 0, e))
}

// observed sees each history line of any process as soon as it is written.
func (w *world) observed(now int64, e history.Event) { w.lead.Observe(now, e) }

// happened takes an event of the host's own.
func (w *world) happened(now int64, kind uint8, a, b uint64) {
	switch kind {
	case evProbe:
		if p := w.processes[a]; p.epoch == uint32(b) {
			w.inform(run.Event{Kind: run.Ready, Process: p.name})
		}
	case evReply:
		w.answered(now, &w.requests[a])
	case evErrand:
		w.goOn(now, a)
	case evStatistics:
		w.askStatistics(now)
	case evStates:
		w.compareStates(now)
	}
}

// serving notes that a broker serves clients; the harness finds out when it
// asks next.
func (w *world) serving(now int64, p *process) {
	w.later(now+w.harness.Below(probeEvery), evProbe, uint64(p.host), uint64(p.epoch))
}

// survey looks into the brokers: who leads, and what is left.
func (w *world) survey() history.Survey {
	s := history.Survey{Leader: w.leaderOf(w.workloadGroup()), Metadata: w.leaderOf(0), Behind: w.behind()}
	lead := w.process(s.Leader)
	if lead == nil {
		return s
	}
	stats := w.brokerOf(lead).stats(w.now())
	if stats == nil {
		return s
	}
	for _, t := range stats.Topics {
		if t.Name == w.plan.Workload.Topic {
			s.Left = map[string]int64{}
			for _, c := range t.Channels {
				s.Left[c.Name] = t.Depth + c.Depth + c.InFlight + c.Deferred
			}
		}
	}
	return s
}

// behind lists the brokers of a cluster that have not applied what others have.
func (w *world) behind() (names []string) {
	for _, b := range w.brokers {
		if b.ready && b.core.TakesPart() && b.lags() {
			names = append(names, b.name)
		}
	}
	return names
}

// lags reports that a broker has not applied what another one has.
func (b *broker) lags() bool {
	for group := range groupsOf(b.core) {
		if b.core.View(group).Applied < b.watch.Applied(group) {
			return true
		}
	}
	return false
}

// weigh notes what each broker holds, if nothing waits and nothing is in flight.
func (w *world) weigh() {
	if w.footprint == nil {
		return
	}
	//det:orderfree one that is left is enough
	for _, n := range w.survey().Left {
		if n != 0 {
			return
		}
	}
	for _, b := range w.brokers {
		if b.ready {
			bytes, entries := w.footprint(b.core)
			w.note(history.Event{Ev: history.Note, What: history.NoteMemory, Target: b.name, Size: int(bytes), Held: entries})
		}
	}
}

// measure notes how large the files of each broker are. They are tidied up as
// others are written, so that a silence would leave them as they were.
func (w *world) measure() {
	for _, b := range w.brokers {
		size := int64(0)
		for _, file := range b.disk.Files() {
			n, _ := b.disk.Size(file)
			size += n
		}
		if b.ready {
			w.note(history.Event{Ev: history.Note, What: history.NoteStorage, Target: b.name, Size: int(size)})
		}
	}
}

// create has the topic and its channels made.
func (w *world) create(now int64, channels []string) {
	todo := w.creations(append([]string{""}, channels...))
	w.send(now, errand{todo: todo, done: func() bool { return true }, news: run.Event{Kind: run.Created}})
}

// creations are the requests that make channels; "" is the topic.
func (w *world) creations(channels []string) (todo []step.Request) {
	for _, c := range channels {
		r := step.Request{Kind: step.ReqCreateChannel, Topic: w.plan.Workload.Topic, Channel: c}
		if c == "" {
			r.Kind = step.ReqCreateTopic
		}
		todo = append(todo, r)
	}
	return todo
}

// operate does what an operator wants of the topic or a channel.
func (w *world) operate(now int64, d scenarios.Deed, again []string) {
	if d.Do == scenarios.Drain || d.Do == scenarios.Serve {
		w.relieve(now, d.Do == scenarios.Drain, w.brokerOf(w.process(d.Channel)))
		return
	}
	w.operated = now
	kind := map[string]step.RequestKind{
		scenarios.Pause: step.ReqPause, scenarios.Unpause: step.ReqResume, scenarios.Empty: step.ReqEmpty, scenarios.Renew: step.ReqDelete,
	}
	var todo []step.Request
	for _, channel := range d.Gone(again) {
		todo = append(todo, step.Request{Kind: kind[d.Do], Topic: w.plan.Workload.Topic, Channel: channel})
	}
	w.send(now, errand{todo: append(todo, w.creations(again)...), done: func() bool { return true }, news: run.Event{Kind: run.Operated}})
}

// relieve has a broker kept from leading, or not any more.
func (w *world) relieve(now int64, begin bool, b *broker) {
	b.relieved = begin
	w.send(now, errand{
		todo: []step.Request{{Kind: step.ReqDrain, Node: b.number, Undo: !begin}},
		done: func() bool { return true }, news: run.Event{Kind: run.Operated},
	})
}

// replace has a new broker put in the place of one that is gone for good.
func (w *world) replace(now int64, gone, come *broker) {
	w.send(now, errand{
		todo: []step.Request{{Kind: step.ReqReplace, Node: gone.number, NewNode: come.number, Address: come.name}},
		done: func() bool { return w.replaced(gone, come) }, news: run.Event{Kind: run.Joined, Process: come.name}, not: come,
	})
}
