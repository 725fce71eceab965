// Package archive keeps the results of all campaigns in a folder, even after their
// directories are deleted, and tracks each finding over time.
//
// The results are stored in history.db, an SQLite file next to the campaigns. The package
// classifies findings but never checks a run. Campaign directories are imported before each
// query, so killing a campaign or an import loses nothing.
//
//	a, err := archive.Open("campaigns")
//	if err != nil { … }
//	defer a.Close()
//	err = a.Take("campaigns") // import new results
//	lines, err := a.Lines()
//	for _, f := range lines[0].Findings {
//		fmt.Println(f.State, f.Property, f.Cause)
//	}
//
// # Findings over time
//
// A line is the series of all runs with the same scenario, settings and world. Within a
// line, a finding has one of these states:
//
//	new       seen in the newest campaign, and never before
//	returned  seen in the newest campaign, after it had counted as resolved
//	ongoing   seen in the newest campaign, and before
//	rare      not seen in the newest campaign, but too few clean runs have followed
//	resolved  enough clean runs have followed that it is at most 5 % likely to remain
//
// The shards of a campaign count as one campaign, and so does a series of single runs with
// different seeds. A run is clean if its campaign began after the last one with the finding
// had ended, the run was conclusive, and the finding's property held in it. Repeated
// simulations and copies of a run add no evidence and are not counted. A replay or a shrunk
// run is no campaign, and belongs to no line.
//
// # The rate of a finding
//
// In pestle history, a finding's rate counts all runs up to the end of the last campaign that had
// it. Only later campaigns give clean runs, and only if their scenario still has the faults. A
// series of single runs with different seeds counts as one campaign. The chance that a finding is
// still present is an estimate, which assumes that a fix was as likely as not.
package archive
