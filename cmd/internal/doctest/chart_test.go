package doctest

import (
	"flag"
	"fmt"
	"html"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "rewrite the generated chart and pages")

// The chart of the performance page is drawn from that page's tables.
func TestGeneratedPerformanceChart(t *testing.T) {
	const page, chart = "../../../docs/results/performance.md", "../../../docs/results/performance.svg"
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	want := drawChart(readComparisons(t, string(text)))
	if *update {
		if err := os.WriteFile(chart, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(chart); err != nil || string(got) != want {
		t.Errorf("%s does not match the tables (%v); run: .ci/run fix", chart, err)
	}
}

// comparison is one bar of the chart.
type comparison struct {
	system, size, load string
	ratio              float64 // Pestle's rate divided by the system's
}

// readComparisons reads the tables whose columns are size, load, Pestle and other systems.
func readComparisons(t *testing.T, page string) (list []comparison) {
	rate := func(cell string) float64 {
		number, _, _ := strings.Cut(strings.ReplaceAll(cell, ",", ""), "/s")
		n, err := strconv.ParseFloat(number, 64)
		if err != nil {
			t.Fatalf("the cell %q does not start with a rate such as 1,200/s", cell)
		}
		return n
	}
	var systems []string
	for line := range strings.Lines(page) {
		cells := strings.Split(strings.Trim(line, "| \n"), " | ")
		switch {
		case strings.HasPrefix(line, "| size | load | Pestle |"):
			systems = cells[3:]
		case !strings.HasPrefix(line, "|"):
			systems = nil
		case len(cells) == 3+len(systems):
			for i, system := range systems {
				list = append(list, comparison{system, cells[0], cells[1], rate(cells[2]) / rate(cells[3+i])})
			}
		}
	}
	if len(list) == 0 {
		t.Fatal("the page has no comparison")
	}
	return list
}

// drawChart draws a panel for each size, and in it a group of bars for each system. The bars
// start at a ratio of 1, on a logarithmic scale.
func drawChart(list []comparison) string {
	const (
		labels, panel, top, row = 190, 330, 56, 17 // pixels
		one, doubling           = 100, 28          // pixels from a panel's edge to a ratio of 1, and for a factor of 2
	)
	var systems, sizes, loads []string
	index := func(names *[]string, name string) int {
		if !slices.Contains(*names, name) {
			*names = append(*names, name)
		}
		return slices.Index(*names, name)
	}
	for _, c := range list {
		index(&loads, c.load)
	}
	var b strings.Builder
	text := func(x, y int, attributes, s string) {
		fmt.Fprintf(&b, "<text x=\"%d\" y=\"%d\"%s>%s</text>\n", x, y, attributes, html.EscapeString(s))
	}
	const bold, end = ` font-weight="bold"`, ` text-anchor="end"`
	group := (len(loads) + 1) * row
	for _, c := range list {
		x, y := labels+panel*index(&sizes, c.size)+one, top+group*index(&systems, c.system)+row*(1+index(&loads, c.load))
		length, color := int(math.Round(doubling*math.Log2(c.ratio))), "#2166ac"
		if c.ratio < 1 {
			color = "#d6604d"
		}
		fmt.Fprintf(&b, "<rect x=\"%d\" y=\"%d\" width=\"%d\" height=\"12\" fill=\"%s\"/>\n", x+min(0, length), y-10, max(1, length, -length), color)
		text(x+max(0, length)+5, y, "", fmt.Sprintf("%.2f×", c.ratio))
	}
	width, height := labels+panel*len(sizes), top+group*len(systems)
	text(10, 20, bold, "Pestle's rate divided by the other system's (logarithmic; Pestle is slower where the bar points left)")
	for i, size := range sizes {
		x := labels + panel*i + one
		text(x, top-10, bold+` text-anchor="middle"`, size+" messages")
		fmt.Fprintf(&b, "<path d=\"M%d %dV%d\" stroke=\"#555\"/>\n", x, top, height-10)
	}
	for i, system := range systems {
		text(10, top+group*i, bold, system)
		for j, load := range loads {
			text(labels-10, top+group*i+row*(1+j), end, load)
		}
	}
	return fmt.Sprintf(`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %[1]d %[2]d" width="%[1]d" font-family="sans-serif" font-size="12">
<rect width="%[1]d" height="%[2]d" fill="white"/>
%[3]s</svg>
`, width, height, b.String())
}
