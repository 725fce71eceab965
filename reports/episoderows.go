package reports

import (
	"fmt"
	"slices"
	"strconv"

	"pestle/faults"
	"pestle/internal/format"
	"pestle/reports/figures"
	"pestle/reports/page"
)

// This file shows the episodes on a run's page, each with what the clients went through.

// episodeRow is one episode on a run's page.
type episodeRow struct {
	Number                    int
	What, Began, Met, Recover string
	Sends, Wait               string
	FirstFault                string // the URL fragment of its first row in the table of faults, or ""
	Untested, Unrecovered     bool

	from, to int64 // as history timestamps; 0 if it did not run
}

func episodeRows(run Run, x *Extract, list []fault) (rows []episodeRow) {
	for _, e := range run.Episodes {
		row := episodeRow{Number: e.Number, What: e.Describe(), Met: e.describeMet(), Untested: !e.Tested()}
		row.Recover, row.Unrecovered = e.describeRecovery()
		if i := slices.IndexFunc(list, func(f fault) bool { return f.Episode == e.Number }); i >= 0 {
			row.FirstFault = list[i].Anchor
		}
		if e.Began != faults.Never && len(x.Lines) > 0 {
			row.Began = format.Span(e.Began)
			row.from, row.to = x.Origin+e.Began, x.Origin+e.Ended
			if e.Ended == faults.Never {
				row.to = x.Lines[len(x.Lines)-1].T
			}
			row.Sends, row.Wait = x.describeSends(row.from, row.to), run.describeLongestWaitIn(e.Number)
		}
		rows = append(rows, row)
	}
	return rows
}

// describeRecovery returns the time to recover, and whether the episode has failed to.
func (e Episode) describeRecovery() (text string, hasFailed bool) {
	switch {
	case e.Ended == faults.Never:
		return "", false
	case e.Unsettled:
		return "messages were missing", true
	case e.Recovered:
		return format.Span(e.Recovery), false
	}
	return "not within " + format.Span(e.Recovery), true
}

// describeSends counts the sends that ended between two times.
func (x *Extract) describeSends(from, to int64) string {
	var acked, others int64
	for _, r := range x.rates {
		if r.t >= from && r.t < to {
			acked, others = acked+r.acks, others+r.lost
		}
	}
	if others == 0 {
		return format.Number(acked) + " acked"
	}
	return format.Number(acked) + " acked, " + format.Number(others) + " refused or unanswered"
}

// describeLongestWaitIn returns the longest outage after any fault of an episode, or "" if there was none.
func (r Run) describeLongestWaitIn(episode int) string {
	var longest int64
	for _, o := range r.Outages {
		if o.Episode == episode {
			longest = max(longest, o.Wait)
		}
	}
	if longest == 0 {
		return ""
	}
	return format.Span(longest)
}

// episodeOf returns the row of an outage's episode, or nil. The outage may be nil.
func episodeOf(o *figures.Outage, rows []episodeRow) *episodeRow {
	i := slices.IndexFunc(rows, func(row episodeRow) bool { return o != nil && row.Number == o.Episode })
	if i < 0 {
		return nil
	}
	return &rows[i]
}

// episodeSpans returns a mark for each episode that ran.
func episodeSpans(s scale, rows []episodeRow) (spans []mark) {
	for _, row := range rows {
		if row.from == 0 {
			continue
		}
		title := fmt.Sprintf("episode %d: %s", row.Number, row.What)
		if row.Wait != "" {
			title += "; the longest wait for an ack was " + row.Wait
		}
		spans = append(spans, mark{
			at: row.from, X: s.at(row.from), W: s.span(row.from, row.to), Class: "episode" + strconv.Itoa(row.Number%2),
			Label: strconv.Itoa(row.Number), Title: page.Clip(title), Href: "#episode-" + strconv.Itoa(row.Number),
		})
	}
	const linesAboveTheDots = 3
	return s.legible(spans, linesAboveTheDots)
}

func (e Episode) describeMet() string {
	count := format.Number(int64(e.Messages))
	switch {
	case e.Began == faults.Never:
		return "it did not run"
	case e.Ended == faults.Never:
		return "the run ended first"
	case !e.Struck && e.Blow != faults.None:
		return "its blow had no effect"
	case e.lacksImpairment():
		return "its impairment had no effect"
	case e.Queue == faults.Empty && e.Messages == 0:
		return "an empty queue"
	case e.Queue == faults.Empty:
		return count + " unfinished"
	case e.Queue == faults.Publishing:
		return count + " being published"
	case e.Queue == faults.Large:
		return count + " waiting"
	}
	return count + " " + string(e.Queue)
}
