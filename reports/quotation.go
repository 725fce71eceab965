package reports

import (
	"regexp"
	"slices"
	"strings"
)

// This file keeps a report from repeating the log lines that its diagnosis quotes.

// cutLog splits the text of a note or a violation into its own words, and the last lines of a
// broker's log that the harness appended.
func cutLog(text string) (words string, log []string) {
	words, tail, found := strings.Cut(text, "; its log ends: ")
	if !found {
		return text, nil
	}
	return words, strings.Split(tail, " | ")
}

// SplitDetail splits the detail of a violation into its own words, and the lines of a broker's log that
// it quotes.
func SplitDetail(detail string) (words string, log []string) { return cutLog(detail) }

// variable matches what differs between two occurrences of one log entry.
var variable = regexp.MustCompile(`[0-9]+|\s+|…`)

// quotes reports whether the diagnosis quotes a log entry. Either may have been shortened.
func (d *Diagnosis) quotes(entry string) bool {
	if d == nil {
		return false
	}
	entry = variable.ReplaceAllString(entry, "")
	return entry != "" && slices.ContainsFunc(d.Log, func(line string) bool {
		const distinctive = 30 // bytes
		line = variable.ReplaceAllString(line, "")
		return strings.Contains(line, entry) || len(line) >= distinctive && strings.Contains(entry, line)
	})
}

// withoutQuoted removes the log lines from the text of a note or a violation, if the diagnosis
// quotes the last of them.
func (d *Diagnosis) withoutQuoted(text string) string {
	words, log := cutLog(text)
	if len(log) > 0 && d.quotes(log[len(log)-1]) {
		return words
	}
	return text
}

// unquotedLogs returns a copy of logs in which the quoted entries refer to the quotation.
func (d *Diagnosis) unquotedLogs(logs *BrokerLogs) *BrokerLogs {
	if logs == nil || d == nil {
		return logs
	}
	rest := *logs
	rest.Groups = slices.Clone(logs.Groups)
	for i, g := range rest.Groups {
		if d.quotes(g.Text) {
			rest.Groups[i].Text = "(quoted with the cause)"
		}
	}
	return &rest
}

// removeQuoted removes the quoted log lines from the diagram, the chart and the violations of a page.
func (d *Diagnosis) removeQuoted(v *view) {
	if d == nil || len(d.Log) == 0 {
		return
	}
	if p := v.Picture; p != nil {
		p.Rows = slices.DeleteFunc(p.Rows, func(r row) bool {
			_, entry, logged := strings.Cut(r.Text, " logged: ")
			start, _, _ := strings.Cut(entry, "…")
			return logged && d.quotes(start)
		})
		for i := range p.Rows {
			p.Rows[i].Text, _ = cutLog(p.Rows[i].Text)
		}
	}
	if t := v.Timeline; t != nil {
		for _, l := range t.Lanes {
			for i := range l.Marks {
				l.Marks[i].Title, _ = cutLog(l.Marks[i].Title)
			}
		}
	}
	for _, g := range v.Groups {
		for _, f := range g.Findings {
			for i := range f.Events {
				f.Events[i].Text, _ = cutLog(f.Events[i].Text)
			}
		}
	}
}
