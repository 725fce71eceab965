package checker

import (
	"errors"

	"pestle/history"
	"pestle/history/queue"
)

const mixedForms = "a history must describe its side topics either with queue- records or with side- notes, not both"

// sideTopics holds what a history says about the side topics.
type sideTopics struct {
	rounds modelRounds
	old    oldTopics
}

// note handles a note about a side topic.
func (s *sideTopics) note(r *run, e *history.Event) error {
	switch isRecord := queue.IsRecord(e.What); {
	case e.What == history.NoteLeaderChanged:
		r.onBrokers.of(anyBroker).grant(election, e.T, e.T)
		return nil
	case e.What == history.NoteSideSlow:
		r.onBrokers.of(anyBroker).grant(slowCluster, e.T, e.T)
		return nil
	case isRecord && s.old.checks.Used(), !isRecord && s.rounds.used:
		return errors.New(mixedForms)
	case !isRecord:
		return s.old.checks.Note(e)
	}
	record, err := queue.Decode(e)
	if err != nil {
		return err
	}
	return s.rounds.add(r, record)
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
