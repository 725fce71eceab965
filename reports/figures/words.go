package figures

import (
	"fmt"
	"math"

	"pestle/internal/format"
)

// This file words the figures, so that all reports say the same.

// Item is one figure, for a tile or a row of a table.
type Item struct{ Value, Name string }

// Items returns the figures that reports show first. The list has the same names for all figures.
func (f Figures) Items() []Item {
	outage := "none"
	if f.Outage != nil {
		outage = format.Span(f.Outage.Wait)
	}
	return []Item{
		{f.DescribeLost(), "lost"},
		{format.Number(f.Duplicated), "duplicated"},
		{format.Number(f.Abandoned), "abandoned"},
		{outage, "longest outage"},
		{f.Latency.Describe(f.Latency.P50), "p50 latency"},
		{f.Latency.Describe(f.Latency.P99), "p99 latency"},
		{f.throughput(), "throughput"},
	}
}

// Span formats a latency, which may be GivenUp, or 0 if there was no message.
func Span(ns int64) string {
	switch ns {
	case 0:
		return "none"
	case GivenUp:
		return "given up"
	}
	return format.Span(ns)
}

// Describe formats one of the percentiles. If its message was abandoned, the slowest ack is its lower bound.
func (l Latency) Describe(percentile int64) string {
	if percentile == GivenUp && l.Slowest > 0 {
		return "> " + format.Span(l.Slowest)
	}
	return Span(percentile)
}

// DescribeLost returns the number of lost messages, or its lower bound.
func (f Figures) DescribeLost() string {
	if f.LostMore && f.Lost == 0 {
		return "unknown"
	}
	if f.LostMore {
		return "≥ " + format.Number(f.Lost)
	}
	return format.Number(f.Lost)
}

func (f Figures) throughput() string { return describeRate(f.PerSecond()) }

func describeRate(rate float64) string {
	const withDecimal = 10
	if rate > 0 && rate < withDecimal {
		return fmt.Sprintf("%.1f/s", rate)
	}
	return format.Number(int64(math.Round(rate))) + "/s"
}

// DescribeMessages counts the messages by what became of them.
func (f Figures) DescribeMessages() string {
	lost := format.Number(f.Lost) + " lost"
	switch {
	case f.LostMore && f.Lost == 0:
		lost = "none proven lost"
	case f.LostMore:
		lost = "at least " + lost
	}
	text := fmt.Sprintf("%s acked (%s), %s, %s consumed more than once", format.Number(f.Acked), f.throughput(), lost, format.Number(f.Duplicated))
	if f.Abandoned > 0 {
		text += "; the producers gave up on " + format.Number(f.Abandoned) + " others"
	}
	return text
}

// DescribeLongestWait returns a clause about the longest outage, or "" if there was none.
func (f Figures) DescribeLongestWait() string {
	o := f.Outage
	if o == nil {
		return ""
	}
	text := "a producer got no ack for up to " + format.Span(o.Wait)
	if o.Episode > 0 {
		text += fmt.Sprint(", in episode ", o.Episode)
	} else {
		text += fmt.Sprintf(", after fault %d (%s of %s)", o.Fault, o.Kind, o.Target)
	}
	if o.Unended {
		text += ", and lasted until the run ended"
	}
	return text
}

// Lines returns the figures as lines for a terminal, each with its label as its name.
func (f Figures) Lines() []Item {
	lines := []Item{{f.DescribeMessages(), "messages"}}
	if f.Latency.Messages > 0 {
		lines = append(lines, Item{f.Latency.String(), "latency"})
	}
	if f.Outage != nil {
		lines = append(lines, Item{f.DescribeOutage(), "outage"})
	}
	return lines
}

// DescribeOutage returns a clause about the longest outage and the longest counted one, or "" if there was none.
func (f Figures) DescribeOutage() string {
	if f.Outage == nil || f.Recovery == nil {
		return ""
	}
	if *f.Recovery == *f.Outage {
		return f.Outage.String()
	}
	return f.Outage.DescribeWait() + "; at most " + format.Span(f.Recovery.Counted) + " of any wait counts toward a policy's recovery"
}

// String returns the percentiles and the slowest acknowledgement.
func (l Latency) String() string {
	return fmt.Sprintf("p50 %s, p99 %s, slowest ack %s", Span(l.P50), Span(l.P99), Span(l.Slowest))
}

// String says who waited for how long, and how much of that counts.
func (o Outage) String() string {
	if counted := format.Span(o.Counted); counted != format.Span(o.Wait) {
		return o.DescribeWait() + ", of which " + counted + " counts"
	}
	return o.DescribeWait()
}

// DescribeWait says who waited for how long, and after what.
func (o Outage) DescribeWait() string {
	text := fmt.Sprintf("%s waited %s after %s of %s", o.Producer, format.Span(o.Wait), o.Kind, o.Target)
	if o.Episode > 0 { // several of its faults may have acted together
		text = fmt.Sprintf("%s waited %s in episode %d", o.Producer, format.Span(o.Wait), o.Episode)
	}
	if o.Unended {
		text += ", until the run ended"
	}
	return text
}

// ScopeRow holds the worst times of one scope, for a table.
type ScopeRow struct {
	Scope                              Scope
	ProducerWait, ChannelWait, Latency string
}

// ScopeRows returns a row for each scope in which something was measured.
func (f Figures) ScopeRows() (rows []ScopeRow) {
	for _, t := range f.Timings { // in a scope, a time without doubt comes before a longer one with it
		if len(rows) == 0 || rows[len(rows)-1].Scope != t.Scope {
			rows = append(rows, ScopeRow{Scope: t.Scope})
		}
		text := Span(t.Took)
		if t.AtMost {
			text = "at most " + text
		}
		if t.Starved {
			text += " (CPU short)"
		}
		switch row := &rows[len(rows)-1]; t.Measure {
		case ProducerWait:
			row.ProducerWait = text
		case ChannelWait:
			row.ChannelWait = text
		case P99Latency:
			row.Latency = text
		}
	}
	return rows
}

// Brief returns the wait and its producer, for a table of faults.
func (o Outage) Brief() string {
	text := format.Span(o.Wait) + " for " + o.Producer
	if counted := format.Span(o.Counted); counted != format.Span(o.Wait) {
		text += "; " + counted + " counts"
	}
	return text
}
