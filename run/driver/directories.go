package driver

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"pestle/history"
	"pestle/history/stream"
	"pestle/internal/runnote"
	"pestle/internal/wait"
	"pestle/systems"
)

// directoryEvery is the pause between two queries of a directory.
const directoryEvery = 250 * time.Millisecond

// watchDirectories starts to record what the directories list, if the consumers use any. It is
// called when the topic exists.
func (l *runner) watchDirectories() {
	system, ok := l.system.(systems.Discoverable)
	if !ok || l.Plan.Workload.Discovery == "" {
		return
	}
	for _, n := range l.nodes {
		if !n.Spare {
			l.noteMember(n)
		}
	}
	for _, d := range system.Directories(l.Plan.Workload.Discovery, l.nodes) {
		if l.Plan.Workload.Client != "" {
			d.Reach = 0 // a client library looks up brokers at its own pace
		}
		bounds := fmt.Sprintf("%s=%d %s=%d %s=%d %s=%d", history.BoundJoin, d.Join, history.BoundExited, d.Exited, history.BoundSilent, d.Silent, history.BoundReach, d.Reach)
		l.check(l.history.note(history.Event{Ev: history.Note, What: history.NoteDirectory, Target: d.Name, Text: bounds}))
		go l.watchDirectory(system, d)
	}
}

// noteMember records that the directories must list a broker from now on.
func (l *runner) noteMember(n systems.Node) {
	if l.Plan.Workload.Discovery != "" {
		l.check(l.history.note(history.Event{Ev: history.Note, What: history.NoteMember, Target: n.Name}))
	}
}

// watchDirectory records a directory's answers until the run ends.
func (l *runner) watchDirectory(system systems.Discoverable, d systems.Directory) {
	for ; l.ctx.Err() == nil; wait.Sleep(l.ctx, directoryEvery) {
		asked := stream.Now()
		listed, err := system.List(l.ctx, d, l.Plan.Workload.Topic)
		if err != nil {
			continue // the directory is down; other properties check whether that is justified
		}
		for i, address := range listed {
			if at := slices.IndexFunc(l.nodes, func(n systems.Node) bool { return n.TCP == address }); at >= 0 {
				listed[i] = l.nodes[at].Name
			}
		}
		slices.Sort(listed)
		l.post(func() {
			now := stream.Now()
			e := runnote.Line[history.Event](runnote.Listed{Directory: d.Name, Brokers: strings.Join(listed, " "), Took: now - asked})
			e.T = now
			l.check(l.history.note(e))
		})
	}
}
