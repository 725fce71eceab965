package main

import (
	_ "embed"
	"fmt"
	"slices"
	"strings"
	"text/template"

	"pestle/cmd/internal/cases"
	"pestle/internal/buildinfo"
)

// resultsPage is the page that has the table.
const resultsPage = "docs/results/track-record.md"

//go:embed page.md.tmpl
var pageTemplate string

// page is the data of that template.
type page struct {
	Version       string
	Ways          []pageWay
	Rows          []pageRow
	Counts        map[string]int // of the cells, by outcome
	Wrong, NotRun int
	Unplanted     int      // the cells without a broker
	Remarks       []string // about the cells that are known or wrong
	Impossible    []string // the reasons for the cells that cannot exist
}

type pageWay struct {
	Name, Method string
}

type pageRow struct {
	Name, Group, About, Hazard, Brokers string
	Cells                               []string
}

func writePage(s store) error {
	text, err := renderPage(s.load)
	if err != nil {
		return fmt.Errorf("write %s: %w", resultsPage, err)
	}
	return cases.Table{File: resultsPage, Name: "defects"}.Update(func(string) string { return text })
}

func renderPage(load func(cell) (*result, error)) (string, error) {
	p := page{Version: buildinfo.This().Version, Counts: map[string]int{}}
	for _, w := range ways {
		p.Ways = append(p.Ways, pageWay{Name: w.name, Method: w.method})
	}
	for _, r := range rows {
		shown := pageRow{Name: r.name, Group: r.group, About: r.about, Hazard: r.hazard, Brokers: r.describeBrokers()}
		for _, w := range ways {
			text, err := p.addCell(cell{r, w}, load)
			if err != nil {
				return "", err
			}
			shown.Cells = append(shown.Cells, text)
		}
		p.Rows = append(p.Rows, shown)
	}
	var text strings.Builder
	err := template.Must(template.New("").Parse(pageTemplate)).Execute(&text, p)
	return text.String(), err
}

// addCell counts a cell, and returns its text.
func (p *page) addCell(c cell, load func(cell) (*result, error)) (string, error) {
	if why := c.whyImpossible(); why != "" {
		if !slices.Contains(p.Impossible, why) {
			p.Impossible = append(p.Impossible, why)
		}
		return "n/a", nil
	}
	if c.lacksBroker() {
		p.Unplanted++
		return "no broker", nil
	}
	r, err := load(c)
	if err != nil {
		return "", err
	}
	if r == nil {
		p.NotRun++
		return "not run", nil
	}
	got, why := c.judge(r.observation)
	p.Counts[string(got)]++
	if !got.isRight() {
		p.Wrong++
	}
	if got == known || !got.isRight() {
		p.Remarks = append(p.Remarks, fmt.Sprintf("| `%s` | %s | %s |", c, got, why))
		return "**" + string(got) + "**", nil
	}
	return string(got), nil
}

func (r row) describeBrokers() string {
	var names []string
	if r.tiny != nil {
		names = append(names, "tiny")
	}
	switch {
	case r.own == nil:
	case r.own.inMemory:
		names = append(names, "`--durability=memory`")
	case r.own.bug != "":
		names = append(names, "`"+r.own.bug+"`")
	default:
		names = append(names, "Pestle's")
	}
	if r.nodes > 1 {
		return fmt.Sprintf("%s, %d nodes", strings.Join(names, "; "), r.nodes)
	}
	return strings.Join(names, "; ")
}
