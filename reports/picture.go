package reports

import (
	"slices"
	"strconv"
	"strings"

	"pestle/reports/page"
)

const (
	maxColumns = 8
	// maxHead is the maximum number of characters per line in a column heading of the
	// sequence diagram.
	maxHead = 11
)

// picture is a failure timeline drawn as a sequence diagram: one lane per process, with
// time running downwards. Horizontal positions are percentages, so the page can have any
// width.
type picture struct {
	Story
	Small *Smallest // the minimal reproduction; nil if the diagram shows the full run
	Heads []head
	Rows  []row
}

// head is the heading of one process's column in the sequence diagram.
type head struct {
	X, First, Rest, Title string
}

// row is one step of the sequence diagram.
type row struct {
	At    string
	Look  string
	Text  string
	Marks []string // x positions of the processes involved
	From  string   // x position of the arrow's start; "" if there is no arrow
	To    string   // x position of the arrow's end
	Left  bool     // the arrow points left
}

func newPicture(s Story, small *Smallest) *picture {
	s.Lanes = s.Lanes[:min(len(s.Lanes), maxColumns)]
	p := &picture{Story: s, Small: small}
	for _, name := range s.Lanes {
		first, rest, _ := strings.Cut(name, "-")
		p.Heads = append(p.Heads, head{X: p.x(name), First: shorten(first, maxHead), Rest: shorten(rest, maxHead), Title: page.Clip(name)})
	}
	for _, step := range s.Steps {
		r := row{At: micros(step.T), Look: step.Look, Text: step.Text}
		for _, name := range step.At {
			if slices.Contains(s.Lanes, name) {
				r.Marks = append(r.Marks, p.x(name))
			}
		}
		if slices.Contains(s.Lanes, step.To) && len(r.Marks) > 0 {
			r.From, r.To = r.Marks[0], p.x(step.To)
			r.Left = slices.Index(s.Lanes, step.To) < slices.Index(s.Lanes, step.At[0])
		}
		p.Rows = append(p.Rows, r)
	}
	return p
}

// x returns the horizontal centre of the named lane, as a percentage.
func (p *picture) x(name string) string {
	place := 100 * (float64(slices.Index(p.Lanes, name)) + 0.5) / float64(len(p.Lanes))
	return strconv.FormatFloat(place, 'f', 2, 64)
}

func shorten(s string, most int) string {
	runes := []rune(s)
	if len(runes) <= most {
		return s
	}
	return string(runes[:most-1]) + "…"
}
