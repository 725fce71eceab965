package doctest

import (
	"flag"
	"fmt"
	"html"
	"math"
	"os"
	"strconv"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "rewrite the generated chart and pages")

// The chart of the performance page is drawn from that page's table of comparisons.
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
	system, load string
	label        string  // the ratio as the table has it
	ratio        float64 // above 1 if Pestle is faster
}

// readComparisons reads the table that BenchmarkBeside of package systems prints.
func readComparisons(t *testing.T, page string) (list []comparison) {
	_, table, found := strings.Cut(page, "| load | size | nodes | beside | Pestle | the other | ratio |\n|---|---|---|---|---|---|---|\n")
	if !found {
		t.Fatal("the page has no comparison")
	}
	table, _, _ = strings.Cut(table, "\n\n")
	for line := range strings.Lines(table) {
		cells := strings.Split(strings.Trim(line, "| \n"), " | ")
		ratio, err := strconv.ParseFloat(cells[len(cells)-1], 64)
		if err != nil || len(cells) != 7 {
			t.Fatalf("the row %q does not have seven cells that end with a ratio", line)
		}
		list = append(list, comparison{cells[3], strings.ReplaceAll(cells[0], "`", "") + ", " + cells[1], cells[6], ratio})
	}
	return list
}

// drawChart draws a group of bars for each system. The bars start at a ratio of 1, on a logarithmic scale.
func drawChart(list []comparison) string {
	const (
		width, labels, top, row = 820, 400, 56, 17 // pixels
		one, doubling           = 510, 28          // pixels from the left edge to a ratio of 1, and for a factor of 2
	)
	var b strings.Builder
	text := func(x, y int, attributes, s string) {
		fmt.Fprintf(&b, "<text x=\"%d\" y=\"%d\"%s>%s</text>\n", x, y, attributes, html.EscapeString(s))
	}
	const bold, middle, end = ` font-weight="bold"`, ` text-anchor="middle"`, ` text-anchor="end"`
	text(10, 20, bold, "Pestle's rate divided by the other's (logarithmic; Pestle is slower where the bar points left)")
	y := top
	for i, c := range list {
		if i == 0 || c.system != list[i-1].system {
			text(10, y, bold, c.system)
			y += row
		}
		length, color := int(math.Round(doubling*math.Log2(c.ratio))), "#2166ac"
		if c.ratio < 1 {
			color = "#d6604d"
		}
		text(labels, y, end, c.load)
		fmt.Fprintf(&b, "<rect x=\"%d\" y=\"%d\" width=\"%d\" height=\"12\" fill=\"%s\"/>\n", one+min(0, length), y-10, max(1, length, -length), color)
		text(one+max(doubling, length)+5, y, "", c.label+"×")
		y += row
	}
	for i, label := range []string{"1×", "2×"} {
		text(one+i*doubling, top-10, middle, label)
		fmt.Fprintf(&b, "<path d=\"M%d %dV%d\" stroke=\"#555\"/>\n", one+i*doubling, top, y-10)
	}
	return fmt.Sprintf(`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %[1]d %[2]d" width="%[1]d" font-family="sans-serif" font-size="12">
<rect width="%[1]d" height="%[2]d" fill="white"/>
%[3]s</svg>
`, width, y, b.String())
}
