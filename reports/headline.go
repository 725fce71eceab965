package reports

import "pestle/checker"

// Headline returns what happened in a run, in the words that head its summary and its page.
func Headline(run Run, v checker.Verdict) string { return headline(run, v) }
