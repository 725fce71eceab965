package reports

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"pestle/internal/format"
	"pestle/reports/figures"
)

// This file draws latency and throughput under the faults.

// The latency plot has a logarithmic axis from 10 µs to 1,000 s. Messages that were given up lie above it.
const (
	lowestLatency  = 10_000
	rowsPerDecade  = 6
	highestRow     = 8 * rowsPerDecade
	givenUpRow     = 63
	givenUpHeight  = 8.0 // the positions from the top, in percent
	slowestHeight  = 20.0
	quickestHeight = 92.0
)

// latencies records which rows of the plot have a message, as one bit for each row. Its key is the time
// bucket of the time at which the message was due, at the finest resolution.
type latencies map[int64]uint64

func (l latencies) add(firstTry, took int64) {
	row := givenUpRow
	if took != figures.GivenUp {
		row = min(highestRow, int(math.Round(rowsPerDecade*math.Log10(max(1, float64(took)/lowestLatency)))))
	}
	l[firstTry/steps[0]] |= 1 << row
}

// clientPlots are the plots at the top of a run's page.
type clientPlots struct {
	Spans      []mark // the episodes, or else the faults, which shade both plots
	Kinds      []key  // the legend of those faults
	Idle       []band // the times in which the producers had nothing to send
	Cells      int
	Acked      string // SVG path with a dot for each latency
	GivenUp    string
	Levels     []level
	Label      string // text alternative of the latency plot
	Throughput chart
}

// level is a line of the latency axis.
type level struct{ Y, Name string }

func newClientPlots(s scale, x *Extract, t timeline, f *figures.Figures, episodes []episodeRow) *clientPlots {
	p := &clientPlots{Cells: s.cells, Throughput: throughputChart(s, x), Spans: episodeSpans(s, episodes), Idle: idleBands(s, x.rates)}
	p.Label = fmt.Sprintf("latency over time, from when each message was due: %s; %s given up", f.Latency, format.Counted(f.Abandoned, "message"))
	if len(p.Spans) == 0 {
		p.Spans, p.Kinds = faultSpans(t.Lanes), t.Kinds
	}
	p.drawLatencies(s, x.latencies)
	return p
}

// faultSpans returns the faults of all lanes. Those of the brokers come last, so that they lie on top.
func faultSpans(lanes []lane) []mark {
	var ofClients, ofBrokers []mark
	for _, l := range lanes {
		for _, m := range l.Marks {
			m.Label = ""
			switch {
			case m.Href == "": // an exit is no fault
			case isBroker(l.Name):
				ofBrokers = append(ofBrokers, m)
			default:
				ofClients = append(ofClients, m)
			}
		}
	}
	return append(ofClients, ofBrokers...)
}

// idleBands returns the times of a second or more in which no producer sent, waited for an answer, or had
// a failure to retry.
func idleBands(s scale, rates []rate) (bands []band) {
	var last *rate // the latest with a send or an answer
	for i := range rates {
		r := &rates[i]
		if r.attempts+r.acks+r.lost == 0 {
			continue
		}
		if last != nil && !last.isWaiting && r.t-last.t >= second+steps[0] {
			bands = append(bands, s.band(last.t+steps[0], r.t, ""))
		}
		last = r
	}
	return bands
}

func (p *clientPlots) drawLatencies(s scale, seen latencies) {
	cells := make([]uint64, s.cells)
	var used uint64
	for _, bucket := range slices.Sorted(maps.Keys(seen)) {
		cells[s.cell(bucket*steps[0])] |= seen[bucket]
		used |= seen[bucket]
	}
	low, high := usedDecades(used)
	height := func(row int) float64 {
		return quickestHeight - (quickestHeight-slowestHeight)*float64(row-low*rowsPerDecade)/float64((high-low)*rowsPerDecade)
	}
	names := []string{"10 µs", "100 µs", "1 ms", "10 ms", "100 ms", "1 s", "10 s", "100 s", "1,000 s"}
	for decade := low; decade <= high; decade++ {
		p.Levels = append(p.Levels, level{fmt.Sprintf("%.1f", height(decade*rowsPerDecade)), names[decade]})
	}
	var acked, givenUp strings.Builder
	for cell, rows := range cells {
		for row := range highestRow + 1 {
			if rows&(1<<row) != 0 {
				fmt.Fprintf(&acked, "M%d.5 %.0fh0", cell, height(row))
			}
		}
		if rows&(1<<givenUpRow) != 0 {
			fmt.Fprintf(&givenUp, "M%d.5 %.0fh0", cell, givenUpHeight)
		}
	}
	p.Acked, p.GivenUp = acked.String(), givenUp.String()
	if p.GivenUp != "" {
		p.Levels = append(p.Levels, level{fmt.Sprint(givenUpHeight), "given up"})
	}
}

// usedDecades returns the two different powers of ten, counted from lowestLatency, that enclose the rows.
func usedDecades(rows uint64) (low, high int) {
	low = highestRow/rowsPerDecade - 1
	for row := range highestRow + 1 {
		if rows&(1<<row) != 0 {
			low, high = min(low, row/rowsPerDecade), (row+rowsPerDecade-1)/rowsPerDecade
		}
	}
	return low, max(high, low+1)
}
