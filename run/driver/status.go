package driver

import (
	"slices"
	"time"

	"pestle/history"
	"pestle/internal/direct"
	"pestle/internal/wait"
	"pestle/run"
	"pestle/systems"
)

// The timeout of a status poll follows the time that the target needs to answer.
const (
	shortestSurvey = 250 * time.Millisecond
	slowSurvey     = time.Second // also the longest timeout while a fault may keep a broker from answering
	longestSurvey  = 16 * time.Second
)

// statusTimeout returns the timeout of the next status poll.
func (l *runner) statusTimeout() time.Duration {
	if len(l.activeFaults) > 0 {
		l.surveyWithin = min(l.surveyWithin, slowSurvey)
	}
	return min(max(l.surveyWithin, shortestSurvey), longestSurvey)
}

// pollStatus polls the brokers' status.
func (l *runner) pollStatus(nodes []systems.Node, within time.Duration) {
	began := time.Now()
	ctx, cancel := wait.WithTimeout(direct.Patient(l.ctx), within)
	defer cancel()
	s := l.system.Survey(ctx, nodes, l.Plan.Workload.Topic)
	took := time.Since(began)
	l.post(func() { l.surveyed(s, took, within) })
}

// surveyed passes on the result of a poll. The next poll gets twice the time that this one took,
// unless it only waited for a broker whose answer is not needed.
func (l *runner) surveyed(s history.Survey, took, within time.Duration) {
	timedOut := took >= within-within/10 // a client may give up just before its deadline
	partial := len(s.Behind) > 0 || slices.ContainsFunc(l.Plan.Workload.Channels(), func(channel string) bool {
		_, counted := s.Left[channel]
		return !counted
	})
	switch faulty := len(l.activeFaults) > 0; {
	case !timedOut, s.Leader == "", partial && !faulty:
		l.surveyWithin = 2 * took
	case faulty:
		l.surveyWithin = 0
	}
	l.noteLeader(s.Leader)
	l.enqueue(run.Event{Kind: run.Surveyed, Survey: s, Slow: timedOut || took >= slowSurvey})
}
