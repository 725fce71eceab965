package reports

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"pestle/internal/format"
)

// SummaryWidth is the width, in columns, at which a summary wraps. Paths and commands are
// never wrapped, so that they can be pasted.
const SummaryWidth = 100

// labelWidth is the width of the column of labels, such as "report", in a summary.
const labelWidth = 11

// labelled returns a label and its text, wrapped, with a final newline.
func labelled(label, text string) string {
	return fmt.Sprintf("%-*s%s\n", labelWidth, label, Wrap(format.Printable(text), labelWidth))
}

// verbatim returns a label and a path or command on one line, however long.
func verbatim(label, text string) string {
	return fmt.Sprintf("%-*s%s\n", labelWidth, label, format.Printable(text))
}

// paragraph returns text wrapped with its later lines indented, with a final newline.
func paragraph(text string) string { return wrapFrom(format.Printable(text), 0, 2) + "\n" }

// Wrap wraps text to SummaryWidth columns. It assumes that the first line already starts at
// the given indent, and aligns the later lines with it.
func Wrap(text string, indent int) string { return wrapFrom(text, indent, indent) }

// wrapFrom wraps text at SummaryWidth columns. The first line starts at the given column, and
// later lines are indented by indent. Long words are not split.
func wrapFrom(text string, column, indent int) string {
	var b strings.Builder
	for i, word := range unbreakable(text) {
		switch {
		case i == 0:
		case column+1+columns(word) > SummaryWidth:
			b.WriteString("\n" + strings.Repeat(" ", indent))
			column = indent
		default:
			b.WriteByte(' ')
			column++
		}
		b.WriteString(word)
		column += columns(word)
	}
	return b.String()
}

// unbreakable splits text into words, but keeps a unit together with its number.
func unbreakable(text string) (words []string) {
	units := []string{"µs", "ms", "s", "min", "h", "kB", "MB", "GB"}
	for _, word := range strings.Fields(text) {
		if len(words) > 0 && slices.Contains(units, strings.TrimRight(word, ".,;:)")) {
			words[len(words)-1] += " " + word
		} else {
			words = append(words, word)
		}
	}
	return words
}

func columns(text string) int { return utf8.RuneCountInString(text) }
