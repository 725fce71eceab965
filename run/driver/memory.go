package driver

import (
	"strings"
	"syscall"

	"pestle/history"
	"pestle/internal/gap"
	"pestle/run"
	"pestle/run/internal/brokers/memory"
	"pestle/systems"
)

// This file connects the run with the watch on the memory of brokers that keep their backlog there.

// memoryWatch is what the driver knows about the limits on that memory.
type memoryWatch struct {
	*memory.Watch // nil unless a broker has a limit

	lowered string // a clause about the latest lowering, or ""
	killed  string // the hint for a broker that the kernel has killed, or ""
}

// findMemoryLimits starts the watch if the setup has a limit. It may block.
func (l *runner) findMemoryLimits(nodes []systems.Node) error {
	system, isInMemory := l.system.(systems.InMemory)
	if !isInMemory {
		return nil
	}
	containers, _ := l.Host.(memory.Containers)
	watch, err := memory.Find(l.ctx, memory.Brokers{System: system, Nodes: nodes, Topic: l.Plan.Workload.Topic, Containers: containers})
	switch {
	case err != nil && l.Plan.Target.Existing(): // the hazard is not required there, and the account may lack the right
		return nil
	case err != nil || len(watch.Limits) == 0:
		return err
	}
	l.post(func() { l.watchMemory(watch) })
	return nil
}

func (l *runner) watchMemory(watch *memory.Watch) {
	l.memory.Watch = watch
	for _, limit := range watch.Limits {
		l.noteMemory(history.NoteMemoryLimited, limit.Broker, limit.Phrase)
	}
	mayChange := !l.Plan.Target.Existing()
	if mayChange { // without this event, the run asks for no change
		l.enqueue(run.Event{Kind: run.MemoryLimited})
	}
	go watch.Run(l.ctx, memory.Reports{
		Evicted: func(broker string) {
			note := history.Event{Ev: history.Note, What: history.NoteEvicted, Target: broker, Topic: l.Plan.Workload.Topic}
			l.post(func() { l.check(l.history.note(note)) })
		},
		Full: func(broker string) { l.post(func() { l.noteFullMemory(broker) }) },
		Stuck: func(err error) {
			if mayChange {
				l.post(func() { l.check(err) })
			}
		},
		Lowered:  func(clause string) { l.post(func() { l.memory.lowered = clause }) },
		Fixed:    func(err error) { l.post(func() { l.giveUpFilling(err) }) },
		Restored: func() { l.post(func() { l.enqueue(run.Event{Kind: run.MemoryRestored}) }) },
	})
}

func (l *runner) noteMemory(what, broker, text string) {
	l.check(l.history.note(history.Event{Ev: history.Note, What: what, Target: broker, Text: text}))
}

func (l *runner) noteFullMemory(broker string) {
	l.noteMemory(history.NoteMemoryFull, broker, "")
	l.enqueue(run.Event{Kind: run.MemoryFilled})
}

// giveUpFilling ends the wait for a limit that is out of reach.
func (l *runner) giveUpFilling(cause error) {
	limit := l.memory.Limits[0]
	first, _, _ := strings.Cut(cause.Error(), "\n")
	l.noteMemory(history.NoteMemoryLimited, limit.Broker, limit.Phrase+", and Pestle could not lower it ("+first+")")
	l.enqueue(run.Event{Kind: run.MemoryFilled})
}

// noteOutOfMemory looks at a line of the history for a broker that the kernel has killed at its container's
// limit. Nothing else sends a SIGKILL that the run has not asked for, and the engine's own flag is unreliable.
func (l *runner) noteOutOfMemory(line history.Event) {
	wasKilled := line.What == history.NoteCrashed && strings.HasSuffix(line.Text, "signal: "+syscall.SIGKILL.String())
	if !wasKilled || l.memory.Watch == nil {
		return
	}
	for _, limit := range l.memory.Limits {
		if limit.Broker != line.Target || limit.Killed == "" {
			continue
		}
		l.noteFullMemory(limit.Broker)
		l.memory.killed = limit.Killed
	}
}

// notes returns the gap of a run that has reached only a lowered limit.
func (m memoryWatch) notes() []gap.Gap {
	if m.lowered == "" {
		return nil
	}
	return []gap.Gap{gap.New(gap.Partial, "lowered-memory", m.lowered)}
}

// remedies returns the hint of a run in which a broker was killed at its container's limit.
func (m memoryWatch) remedies() []string {
	switch {
	case m.killed == "":
		return nil
	case m.lowered == "":
		return []string{m.killed}
	}
	return []string{m.killed + " In this run, " + m.lowered + "."}
}
