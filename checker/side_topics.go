package checker

import (
	"cmp"
	"fmt"

	"pestle/history"
	"pestle/history/queue"
)

// sideTopics holds what a history says about the side topics.
type sideTopics struct {
	rounds modelRounds
	unread string // the name of the first note that is about a side topic, and is no record
}

// note handles a note about a side topic.
func (s *sideTopics) note(r *run, e *history.Event) error {
	switch {
	case e.What == history.NoteLeaderChanged:
		r.onBrokers.of(anyBroker).grant(election, e.T, e.T)
		return nil
	case e.What == history.NoteSideSlow:
		r.onBrokers.of(anyBroker).grant(slowCluster, e.T, e.T)
		return nil
	case !queue.IsRecord(e.What):
		s.unread = cmp.Or(s.unread, e.What)
		return nil
	}
	record, err := queue.Decode(e)
	if err != nil {
		return err
	}
	return s.rounds.add(r, record)
}

// doubt says why no property of side topics can pass, or returns "". A note that the model does not
// read may show a violation.
func (s *sideTopics) doubt() string {
	if s.unread == "" {
		return ""
	}
	return fmt.Sprintf("the history describes side topics with notes that Pestle cannot check, such as %.40q", s.unread)
}

// sideResult returns the result of a property of side topics. The property is checked if
// there is evidence. Otherwise it is inconclusive if the run used the feature that the
// property is about, and not applicable if the run did not.
func (r *run) sideResult(f *findings, exposure counts, used bool, evidence int64, feature, missing string) rawResult {
	j := rawResult{findings: r.conclude(f), checked: evidence, exposure: exposure}
	switch {
	case evidence > 0 || j.findings.total > 0:
	case r.now == 0:
		j.missing = append(j.missing, emptyHistory)
	case used:
		j.missing = append(j.missing, missing)
	default:
		j.uncheckable = "the run has no " + feature
	}
	return j
}
