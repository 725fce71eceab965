package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"pestle/campaign/archive"
	"pestle/campaign/fleet"
	"pestle/campaign/result"
)

// isHistoryFile reports whether a path is the history database, which every campaign
// writes next to its directory, or one of SQLite's files beside it. Those come and
// go, so the path need not exist any more.
func isHistoryFile(path string) bool {
	names := []string{archive.Name, archive.Name + "-journal", archive.Name + "-wal", archive.Name + "-shm"}
	info, err := os.Stat(path)
	return slices.Contains(names, filepath.Base(path)) && (err != nil || !info.IsDir())
}

// campaignDirs removes the history's files from a list of campaigns, so that a
// pattern such as campaigns/* works. Everything else stays: it may be a broken
// campaign, which must be reported.
func campaignDirs(args []string) ([]string, error) {
	dirs := slices.DeleteFunc(slices.Clone(args), isHistoryFile)
	if len(dirs) == 0 {
		return nil, fmt.Errorf("%s is the history, not a campaign: name the directories that pestle campaign --out wrote", args[0])
	}
	return dirs, nil
}

// isDecisionDir reports whether dir holds nothing of a campaign, and is where the gate
// writes its decision (out) or wrote an earlier one. A pattern matches it when the gate
// runs a second time.
func isDecisionDir(dir, out string) bool {
	return (isSameFile(dir, out) || hasFile(dir, decisionName)) && !hasFile(dir, result.Name) && !hasFile(dir, fleet.ResultsName)
}

// isSameFile reports whether two paths lead to one existing file or directory.
func isSameFile(a, b string) bool {
	first, err := os.Stat(a)
	if err != nil {
		return false
	}
	second, err := os.Stat(b)
	return err == nil && os.SameFile(first, second)
}

// historyArgs makes a pattern such as campaigns/* work for history and serve: it stands for the
// campaigns with --compare, and for their folder otherwise.
func historyArgs(args []string, compare bool) []string {
	if !slices.ContainsFunc(args, isHistoryFile) {
		return args
	}
	folder := filepath.Dir(filepath.Clean(args[0]))
	if compare || slices.ContainsFunc(args, func(arg string) bool { return filepath.Dir(filepath.Clean(arg)) != folder }) {
		return slices.DeleteFunc(slices.Clone(args), isHistoryFile)
	}
	return []string{folder}
}
