// Package archive remembers the runs of a folder's campaigns, also when their
// directories are gone, and tells what became of each finding.
//
// It owns history.db, an SQLite file beside the campaigns, and how findings are told
// to be new, ongoing, rare or resolved. It never judges a run. What a campaign's
// directory holds is taken in whenever the archive is asked, so that nothing is lost
// when a campaign, or the taking in, is killed.
//
//	a, err := archive.Open("campaigns")
//	if err != nil { … }
//	defer a.Close()
//	err = a.Take("campaigns") // what is new there
//	lines, err := a.Lines()
//	for _, f := range lines[0].Findings {
//		fmt.Println(f.State, f.Property, f.Cause)
//	}
//
// # Findings over time
//
// Runs belong together when their scenario, settings and world are the same: a line.
// In a line a finding is
//
//	new       met in the newest campaign, and never before
//	ongoing   met in the newest campaign, and before
//	rare      not met in the newest campaign, and too few runs were clean since
//	resolved  so many runs were clean since that the chance of it being present is 5 % or less
//
// A run is clean if it was conclusive and the finding's property held in it. A
// repetition of a simulated run, a copy of a run and a shrunk run add no evidence and
// are not counted. A replay and a shrunk run belong to the line of their original.
package archive
