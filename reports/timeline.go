package reports

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"pestle/history"
	"pestle/internal/format"
	"pestle/reports/page"
)

// Limits that keep the timeline the same size however long the run is.
const (
	maxBuckets  = 300 // about three pixels each on a wide page
	maxChannels = 4   // with more channels, all deliveries share one chart
	maxLanes    = 24
	maxMarks    = 1_000
	chartTop    = 1_000 // height of a chart in SVG coordinates
	tickCount   = 8
)

// steps are the bucket widths and tick distances that people read easily.
var steps = []int64{
	100 * millisecond, 200 * millisecond, 500 * millisecond,
	second, 2 * second, 5 * second, 10 * second, 30 * second,
	minute, 2 * minute, 5 * minute, 10 * minute, 30 * minute, 60 * minute,
	180 * minute, 360 * minute, 720 * minute,
}

// timeline is the overview chart of a run. Horizontal positions are percentages of the
// run's duration, so the page can have any width.
type timeline struct {
	Bands  []band // one band per phase
	Quiet  []band // windows without faults
	Charts []chart
	Lanes  []lane // one lane per fault target
	Logs   []lane // one lane per log that has warnings or errors
	Proven []mark // times at which violations were detected
	Ticks  []mark
	Kinds  []key // legend of the fault kinds drawn

	Folded bool   // long quiet waits are drawn short
	Left   string // note about markers that were omitted; empty if all are drawn
}

// band is a named time interval.
type band struct {
	X, W string
	Name string
	Long bool // the band is wide enough to show its name
}

// chart is a rate over time.
type chart struct {
	Name   string
	Class  string
	Cells  int    // width in SVG coordinates, one unit per bucket
	Area   string // SVG path of the main series
	Line   string // SVG path of the comparison series; empty if there is none
	Top    string // label of the top of the y axis
	Label  string // one-sentence text alternative for the chart
	Hovers []hover
}

// hover is the tooltip of one bucket.
type hover struct {
	X, W string
	Text string
}

// lane is one target with the faults that hit it.
type lane struct {
	Name  string
	Marks []mark
}

// key is one line of the legend.
type key struct{ kind, Name, Letter, Class string }

// mark is a point in time or an interval drawn on the timeline.
type mark struct {
	at    int64 // start time; set only for markers in a process's row
	X, W  string
	Class string
	Label string
	Line  int // the line of the label, from 0
	Title string
	Href  string // fragment within the page; empty for none
}

// scale converts history timestamps to horizontal chart positions (in percent) and to time
// buckets.
type scale struct {
	origin int64 // time of the first event, in ns
	width  int64 // bucket width, in ns
	cells  int
	folds  folds
}

func newScale(events []history.Event, quiet ...fold) scale {
	first, last := events[0].T, events[0].T
	for i := range events {
		first = min(first, events[i].T)
		last = max(last, events[i].T)
	}
	length := folds(quiet).drawn(last) - first + 1
	width := length/maxBuckets + 1
	for _, s := range steps {
		if s >= width {
			width = s
			break
		}
	}
	return scale{origin: first, width: width, cells: int((length + width - 1) / width), folds: quiet}
}

func (s scale) length() int64 { return int64(s.cells) * s.width }

func (s scale) cell(t int64) int {
	return max(0, min(s.cells-1, int(s.offset(t)/s.width)))
}

// percent formats a duration as a percentage of the timeline's length.
func (s scale) percent(ns int64) string {
	return strconv.FormatFloat(100*float64(ns)/float64(s.length()), 'f', 3, 64)
}

// offset returns how far from the start a time is drawn.
func (s scale) offset(t int64) int64 { return s.folds.drawn(t) - s.origin }

// elapsed returns the time since the start that is drawn at an offset.
func (s scale) elapsed(offset int64) int64 { return s.folds.actual(s.origin+offset) - s.origin }

func (s scale) at(t int64) string { return s.percent(s.offset(t)) }

// span returns the width of the time between two events.
func (s scale) span(from, to int64) string { return s.percent(s.offset(to) - s.offset(from)) }

func (s scale) band(from, to int64, name string) band {
	// A name of up to eight letters needs about a twelfth of a narrow page.
	return band{X: s.at(from), W: s.span(from, to), Name: name, Long: (s.offset(to)-s.offset(from))*12 >= s.length()}
}

// newTimeline draws a history that has at least one event.
func newTimeline(x *Extract, list []fault, found []finding) timeline {
	events := x.Lines
	s := newScale(events, x.quietWaits()...)
	t := timeline{Folded: len(s.folds) > 0}
	t.Bands, t.Quiet = phases(s, events)
	t.Charts = charts(s, x)
	t.lanes(s, events, list)
	for _, f := range found {
		if len(t.Proven) == maxMarks {
			break
		}
		t.Proven = append(t.Proven, mark{
			X: s.at(f.t), Title: f.Slug + " violation detected at " + format.Clock(f.t-s.origin), Href: "#" + f.Anchor,
		})
	}
	step := s.length()/tickCount + 1
	for _, nice := range steps {
		if nice >= step {
			step = nice
			break
		}
	}
	for at := int64(0); at < s.length(); at += step {
		t.Ticks = append(t.Ticks, mark{X: s.percent(at), Label: s.tickLabel(at)})
	}
	return t
}

func (s scale) tickLabel(offset int64) string {
	if len(s.folds) == 0 {
		return tickLabel(offset)
	}
	return strconv.FormatInt(s.elapsed(offset)/second, 10) + " s"
}

func tickLabel(ns int64) string {
	if ns%second != 0 {
		return fmt.Sprintf("%.1f s", float64(ns)/second)
	}
	if ns < 10*minute {
		return fmt.Sprintf("%d s", ns/second)
	}
	return fmt.Sprintf("%d min", ns/minute)
}

// phases returns the chart's time intervals for the run's phases and for its fault-free
// periods.
func phases(s scale, events []history.Event) (bands, quiet []band) {
	var phase, window string
	var phaseFrom, windowFrom, end int64
	closeWindow := func(t int64) {
		if window != "" {
			quiet = append(quiet, s.band(windowFrom, t, window))
			window = ""
		}
	}
	for i := range events {
		e := &events[i]
		end = max(end, e.T)
		if e.Ev != history.Phase {
			continue
		}
		switch e.What {
		case history.PhaseQuiet:
			closeWindow(e.T)
			window, windowFrom = "quiet", e.T
			continue
		case history.PhaseQuietEnd:
			closeWindow(e.T)
			continue
		}
		closeWindow(e.T)
		if phase != "" {
			bands = append(bands, s.band(phaseFrom, e.T, phase))
		}
		phase, phaseFrom = e.What, e.T
	}
	closeWindow(end)
	if phase != "" && phase != history.PhaseEnd {
		bands = append(bands, s.band(phaseFrom, end, phase))
	}
	return bands, quiet
}

// throughputChart draws acks against attempts.
func throughputChart(s scale, x *Extract) chart {
	attempts, acks := make([]int64, s.cells), make([]int64, s.cells)
	for i := range x.rates {
		r := &x.rates[i]
		attempts[s.cell(r.t)] += r.attempts
		acks[s.cell(r.t)] += r.acks
	}
	return s.chart("acks", "acks/s", acks, attempts, "attempts/s")
}

// charts draws the throughput, the sends that were not acked, and the deliveries of each channel.
func charts(s scale, x *Extract) []chart {
	lost := make([]int64, s.cells)
	deliveries := make([][]int64, len(x.channels))
	for i := range deliveries {
		deliveries[i] = make([]int64, s.cells)
	}
	for i := range x.rates {
		r := &x.rates[i]
		cell := s.cell(r.t)
		lost[cell] += r.lost
		for channel, n := range r.deliveries {
			deliveries[channel][cell] += n
		}
	}
	list := []chart{
		throughputChart(s, x),
		s.chart("unacked", "refused or unknown/s", lost, nil, ""),
	}
	list = append(list, x.effectCharts(s)...)
	if len(x.channels) > maxChannels {
		all := make([]int64, s.cells)
		for _, counts := range deliveries {
			for i, n := range counts {
				all[i] += n
			}
		}
		return append(list, s.chart("deliveries", "deliveries/s, all channels", all, nil, ""))
	}
	for _, channel := range slices.Sorted(slices.Values(x.channels)) {
		list = append(list, s.chart("deliveries", "deliveries/s, "+page.Clip(channel), deliveries[slices.Index(x.channels, channel)], nil, ""))
	}
	return list
}

func (s scale) chart(class, name string, counts, against []int64, againstName string) chart {
	rate := func(n int64) int64 { return (n*second + s.width/2) / s.width }
	top := int64(1)
	for i := range counts {
		top = max(top, rate(counts[i]))
		if against != nil {
			top = max(top, rate(against[i]))
		}
	}
	peakTop := roundUp(top)
	top = min(peakTop, roundUp(max(1, burstFactor*rate(usualCount(counts)))))
	c := chart{Name: name, Class: class, Cells: s.cells, Top: format.Number(top) + "/s"}
	if top < peakTop {
		c.Top += "; bursts are cut off"
	}
	c.Area = stairs(counts, rate, top, true)
	if against != nil {
		c.Line = stairs(against, rate, top, false)
	}
	var sum, peak int64
	for i, n := range counts {
		sum += n
		peak = max(peak, rate(n))
		from := int64(i) * s.width
		text := fmt.Sprintf("%s to %s: %s %s", format.Clock(s.elapsed(from)), format.Clock(s.elapsed(from+s.width)), format.Number(rate(n)), name)
		if against != nil {
			text += fmt.Sprintf(", %s %s", format.Number(rate(against[i])), againstName)
		}
		c.Hovers = append(c.Hovers, hover{X: s.percent(from), W: s.percent(s.width), Text: text})
	}
	c.Label = fmt.Sprintf("%s over time: %s in total, with a peak of %s per second", name, format.Number(sum), format.Number(peak))
	return c
}

// burstFactor is how many times its usual rate a chart shows. A higher scale would hide the outages.
const burstFactor = 4

// usualCount returns the median of the counts that are not zero, or 0.
func usualCount(counts []int64) int64 {
	busy := slices.DeleteFunc(slices.Sorted(slices.Values(counts)), func(n int64) bool { return n == 0 })
	if len(busy) == 0 {
		return 0
	}
	return busy[len(busy)/2]
}

// roundUp rounds n up to a number with one significant digit, or with two if the second is
// 5 (such as 300 or 350).
func roundUp(n int64) int64 {
	for p := int64(1); ; p *= 10 {
		for half := int64(2); half < 20; half++ {
			if r := half * p / 2; half*p%2 == 0 && r >= n {
				return r
			}
		}
	}
}

// stairs returns an SVG path with one step per bucket. If closed is true, the path encloses
// the area down to zero.
func stairs(counts []int64, rate func(int64) int64, top int64, closed bool) string {
	var b strings.Builder
	last := int64(-1)
	for i, n := range counts {
		y := chartTop - min(rate(n), top)*chartTop/top
		switch {
		case i == 0 && closed:
			fmt.Fprintf(&b, "M0 %dV%d", chartTop, y)
		case i == 0:
			fmt.Fprintf(&b, "M0 %d", y)
		case y != last:
			fmt.Fprintf(&b, "H%dV%d", i, y)
		}
		last = y
	}
	fmt.Fprintf(&b, "H%d", len(counts))
	if closed {
		fmt.Fprintf(&b, "V%dZ", chartTop)
	}
	return b.String()
}

// quietWindows counts the planned fault-free periods that began during the run.
func quietWindows(events []history.Event) int64 {
	var n int64
	for i := range events {
		if e := &events[i]; e.Ev == history.Phase && e.What == history.PhaseQuiet {
			n++
		}
	}
	return n
}
