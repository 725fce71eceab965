package driver

import (
	"time"

	"pestle/history"
	"pestle/internal/runnote"
	"pestle/internal/wait"
	"pestle/systems"
)

const (
	leadershipEvery   = 500 * time.Millisecond // interval at which a broker is asked what it leads
	leadershipTimeout = 2 * time.Second
)

// watchLeadership records each term in which a broker leads a group of the workload's topic,
// until the run ends. The checker needs that if a leader change closes no connection.
func (l *runner) watchLeadership(n systems.Node) {
	if system, ok := l.system.(systems.Relaying); ok && len(l.nodes) > 1 {
		go l.pollLeadership(system, n)
	}
}

func (l *runner) pollLeadership(system systems.Relaying, n systems.Node) {
	noted := map[systems.Leadership]bool{}
	for {
		if !wait.Sleep(l.ctx, leadershipEvery) {
			return
		}
		ctx, cancel := wait.WithTimeout(l.ctx, leadershipTimeout)
		led := system.Leads(ctx, n, l.Plan.Workload.Topic)
		cancel()
		for _, x := range led {
			if !noted[x] {
				noted[x] = true
				l.post(func() {
					l.check(l.history.note(runnote.Line[history.Event](runnote.Leads{Broker: n.Name, Group: int(x.Group)})))
				})
			}
		}
	}
}
