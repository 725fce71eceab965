package reports

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"pestle/internal/format"
	"pestle/scenarios"
)

// Need says how much a summary needs an entry.
type Need int

// Values of a Need, in the order in which entries get room.
const (
	Always Need = iota // It gets at least one line, and is shortened if there is no room for the rest.
	Wanted
	Useful
	IfRoom
)

// Screen is a summary for a terminal. It holds entries in the order of printing, and leaves out
// those that are needed least. The summaries of a run, a campaign and a gate all use it.
type Screen struct {
	entries []entry
	isWhole bool
}

type entry struct {
	need Need
	// render returns at most that many lines, or "" if they are too few.
	render func(lines int) string
}

// LinesFor returns the most lines that the summary of an outcome may have.
func LinesFor(o Outcome) int {
	if o == Passed {
		return 10
	}
	return 20
}

// Whole returns all entries.
func (s *Screen) Whole() string {
	s.isWhole = true
	return s.Fit(math.MaxInt32)
}

// Fit returns the entries that fit into a number of lines.
func (s *Screen) Fit(lines int) string {
	for _, e := range s.entries {
		lines -= e.reserved()
	}
	texts := make([]string, len(s.entries))
	for need := Always; need <= IfRoom; need++ {
		for i, e := range s.entries {
			if e.need == need {
				lines += e.reserved()
				texts[i] = e.render(max(lines, e.reserved()))
				lines -= countLines(texts[i])
			}
		}
	}
	return strings.Join(texts, "")
}

func (e entry) reserved() int {
	if e.need == Always {
		return 1
	}
	return 0
}

func countLines(text string) int { return strings.Count(text, "\n") }

// Block adds lines that are laid out already. The text may be "".
func (s *Screen) Block(need Need, text string) {
	if text != "" {
		s.entries = append(s.entries, block(need, text))
	}
}

func block(need Need, text string) entry {
	return entry{need, func(lines int) string {
		if need != Always && countLines(text) > lines {
			return ""
		}
		return firstLines(text, lines)
	}}
}

// firstLines shortens a text to a number of lines, and marks where it has cut.
func firstLines(text string, lines int) string {
	const mark = " …"
	switch {
	case countLines(text) <= lines:
		return text
	case lines == 0:
		return ""
	}
	kept := slices.Collect(strings.Lines(text))[:lines]
	last := strings.TrimSuffix(kept[lines-1], "\n")
	if lastWord := strings.LastIndex(last, " "); columns(last+mark) > SummaryWidth && lastWord > 0 {
		last = last[:lastWord]
	}
	return strings.Join(kept[:lines-1], "") + last + mark + "\n"
}

// Headline adds the word for an outcome, in its colour if color is set, and a sentence.
func (s *Screen) Headline(o Outcome, word, sentence string, color bool) {
	const mostLines = 5 // An error's text can be long, and must leave room for the advice.
	text := paint(o, word, color) + "  " + Wrap(format.Printable(sentence), len(word)+2) + "\n"
	s.entries = append(s.entries, entry{Always, func(lines int) string {
		if !s.isWhole {
			lines = min(lines, mostLines)
		}
		return firstLines(text, lines)
	}})
}

// paint returns text in the colour of an outcome, if color is set.
func paint(o Outcome, text string, color bool) string {
	code, ok := map[Outcome]string{Passed: "32", Failed: "31", Inconclusive: "33", HarnessError: "35"}[o]
	if !color || !ok {
		return text
	}
	return "\x1b[1;" + code + "m" + text + "\x1b[0m"
}

// Prose adds a wrapped text after a label, unless the text is "".
func (s *Screen) Prose(need Need, label, text string) {
	if text != "" {
		s.Block(need, labelled(label, text))
	}
}

// Verbatim adds a path or a command on one line, unless it is "".
func (s *Screen) Verbatim(need Need, label, text string) {
	if text != "" {
		s.Block(need, verbatim(label, text))
	}
}

// List adds texts that have the same label. Fit shows the first few, as far as it has room, and counts the others.
func (s *Screen) List(need Need, label string, few int, texts []string) {
	if len(texts) <= few+1 {
		few = len(texts)
	}
	isShown := make([]bool, few)
	for i, text := range texts[:few] {
		one := block(need, labelled(label, text))
		s.entries = append(s.entries, entry{need, func(lines int) string {
			shown := one.render(lines)
			isShown[i] = shown != ""
			return shown
		}})
	}
	if few == len(texts) {
		return
	}
	var rest strings.Builder
	for _, text := range texts[few:] {
		rest.WriteString(labelled(label, text))
	}
	s.entries = append(s.entries, entry{need, func(lines int) string {
		hidden := len(texts)
		for _, shown := range isShown {
			if shown {
				hidden--
			}
		}
		switch {
		case s.isWhole:
			return rest.String()
		case lines == 0:
			return ""
		case hidden == len(texts):
			return labelled(label, fmt.Sprintf("%d entries are not shown here.", hidden))
		}
		return labelled(label, fmt.Sprintf("%d more are not shown here.", hidden))
	}})
}

// Names adds a list of names after a label. If there is no room for all, it counts the last ones.
func (s *Screen) Names(need Need, label string, names []string) {
	if len(names) == 0 {
		return
	}
	s.entries = append(s.entries, entry{need, func(lines int) string {
		text := labelled(label, strings.Join(names, ", "))
		for shown := len(names) - 1; shown > 0 && countLines(text) > lines; shown-- {
			text = labelled(label, fmt.Sprintf("%s and %d more", strings.Join(names[:shown], ", "), len(names)-shown))
		}
		return firstLines(text, lines)
	}})
}

// NotTested adds the names of the gaps. Those that are no hazard, and that most results have, get plain words.
func (s *Screen) NotTested(names []string) {
	plain := strings.NewReplacer(scenarios.OtherFaults, "other kinds of fault", "crash-at-file-operation", "a crash at each file operation")
	var shown []string
	for _, name := range names {
		shown = append(shown, plain.Replace(name))
	}
	s.Names(Always, "not tested", shown)
}

// timeline adds a title and at most mostSteps of a story's steps, or fewer if there is less room. culprits are
// the processes that the violation is about, if it names any.
func (s *Screen) timeline(need Need, title string, story Story, mostSteps int, culprits ...string) {
	const leastSteps = 2
	s.entries = append(s.entries, entry{need, func(lines int) string {
		all := len(story.Steps)
		for steps := min(all, mostSteps); steps >= min(all, leastSteps) && steps > 0; steps-- {
			part, count := story, ""
			if steps < all {
				part = Story{Steps: keySteps(story.Steps, steps, culprits...)}
				count = fmt.Sprintf(" (%d of %d steps)", steps, story.Left+all)
			}
			if text := title + count + ":\n" + part.wrappedLines(); countLines(text) <= lines {
				return text
			}
		}
		return ""
	}})
}
