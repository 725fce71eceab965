package overview

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"pestle/campaign/result"
	"pestle/internal/format"
	"pestle/internal/rate"
)

// Size of the chart in SVG coordinates.
const (
	curveWidth  = 1000
	curveHeight = 1000
)

// curve is the coverage chart: the number of distinct coverage states reached, by number of
// runs. The run axis is logarithmic, because early runs add most of the coverage.
type curve struct {
	Path   string
	Dots   []dot
	Ticks  []dot
	Width  int
	Height int
	Top    string // label of the top grid line: the total number of states
	Label  string // one-sentence text alternative for the chart
	Rise   string // sentence about the coverage added by the second half of the runs
}

// dot is a labelled position in the chart, in percent of the chart's size.
type dot struct{ X, Y, Text string }

// newCurve builds the coverage chart. It returns nil if no state was reached.
func newCurve(steps []result.Step) *curve {
	if len(steps) == 0 || steps[len(steps)-1].States == 0 {
		return nil
	}
	last := steps[len(steps)-1]
	c := &curve{
		Width: curveWidth, Height: curveHeight, Top: format.Counted(last.States, "state"),
		Label: fmt.Sprintf("Distinct states over runs: %s after the first, %s after %s", format.Number(steps[0].States), format.Number(last.States), format.Counted(last.Runs, "run")),
	}
	var path strings.Builder
	for i, s := range steps {
		x, y := place(s, last)
		fmt.Fprintf(&path, "%c%.1f %.1f", "ML"[min(i, 1)], x*curveWidth, y*curveHeight)
		d := dot{X: percent(x), Y: percent(y), Text: fmt.Sprintf("%s after %s", format.Counted(s.States, "state"), format.Counted(s.Runs, "run"))}
		c.Dots = append(c.Dots, d)
		if i == len(steps)-1 || isPowerOfTen(s.Runs) && 10*s.Runs <= 5*last.Runs {
			c.Ticks = append(c.Ticks, dot{X: d.X, Text: format.Number(s.Runs)})
		}
	}
	c.Path = path.String()
	c.Rise = rise(steps)
	return c
}

// place returns the position of a data point as fractions of the chart's size, measured
// from the top left corner.
func place(s, last result.Step) (x, y float64) {
	x = 1
	if last.Runs > 1 {
		x = math.Log(float64(s.Runs)) / math.Log(float64(last.Runs))
	}
	return x, 1 - float64(s.States)/float64(last.States)
}

func percent(part float64) string { return strconv.FormatFloat(100*part, 'f', 2, 64) }

func isPowerOfTen(n int64) bool {
	for n > 1 && n%10 == 0 {
		n /= 10
	}
	return n == 1
}

// rise returns a sentence on how much of the coverage was added by the later half of the
// runs. If coverage is still rising, more seeds will help; if not, the scenario needs more
// variety.
func rise(steps []result.Step) string {
	last := steps[len(steps)-1]
	for i := len(steps) - 1; i >= 0; i-- {
		if s := steps[i]; 2*s.Runs <= last.Runs {
			share := (last.States - s.States) * rate.Million / last.States
			return fmt.Sprintf("%s of the states were first reached after run %s.", format.Share(share), format.Number(s.Runs))
		}
	}
	return ""
}
