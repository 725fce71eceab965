package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"pestle/campaign/archive"
	"pestle/campaign/gate"
	"pestle/campaign/result"
	"pestle/campaign/stored"
)

// isHistoryFile reports whether path is the history database, which every campaign writes
// next to its directory, or one of SQLite's auxiliary files. The auxiliary files are
// temporary, so path need not exist.
func isHistoryFile(path string) bool {
	names := []string{archive.Name, archive.Name + "-journal", archive.Name + "-wal", archive.Name + "-shm"}
	info, err := os.Stat(path)
	return slices.Contains(names, filepath.Base(path)) && (err != nil || !info.IsDir())
}

// campaignDirs removes the history database files from a list of campaign directories, so
// that a glob such as campaigns/* works. It keeps every other path, because a broken
// campaign must be reported.
func campaignDirs(args []string) ([]string, error) {
	dirs := slices.DeleteFunc(slices.Clone(args), isHistoryFile)
	if len(dirs) == 0 {
		return nil, fmt.Errorf("%s is the history database, not a campaign: pass the directories that pestle campaign --out wrote", args[0])
	}
	return dirs, nil
}

// isDecisionDir reports whether dir holds the output of `pestle gate` rather than a
// campaign. Such a directory has no campaign files, and either is the --out directory or
// contains a gate.json. A glob can match it when the gate runs a second time.
func isDecisionDir(dir, out string) bool {
	return (isSameFile(dir, out) || hasFile(dir, gate.DecisionName)) && !hasFile(dir, result.Name) && !hasFile(dir, stored.ResultsName)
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

// historyArgs lets `pestle history` and `pestle serve` accept a glob such as campaigns/*,
// which also matches history.db. If args include that file, it returns their common parent
// directory. With --compare, or if the parents differ, it only removes the database files
// from args.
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
