package reports

import (
	"fmt"
	"os"
	"path"
	"path/filepath"

	"pestle/internal/format"
	"pestle/internal/rundir"
)

// maxFiles limits how many files the page lists per directory.
const maxFiles = 60

// file is one file of the run directory.
type file struct {
	Path string // relative to the run directory, with slashes
	Size string
	What string
	More int // number of unlisted files in this directory; set on its last listed file
}

// listFiles returns the standard files that exist in a run directory, most useful first.
func listFiles(dir string) ([]file, error) {
	var list []file
	for _, f := range []file{
		{Path: VerdictName, What: "the verdict as JSON"},
		{Path: "plan.json", What: "the plan of the run"},
		{Path: "faults.ndjson", What: "the times and outcome of each fault"},
		{Path: rundir.BrokerStateName, What: "the brokers' answers about their own state"},
		{Path: rundir.SimulationName, What: "what the simulator showed of this failure"},
	} {
		info, err := os.Stat(filepath.Join(dir, f.Path))
		if os.IsNotExist(err) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("list the run directory: %w", err)
		}
		f.Size = formatBytes(info.Size())
		list = append(list, f)
	}
	for _, folder := range []struct{ name, what string }{
		{"history", "recorded events"},
		{"state", "client state file"},
		{"logs", "process log"},
	} {
		entries, err := os.ReadDir(filepath.Join(dir, folder.name)) // sorted by name
		if os.IsNotExist(err) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("list the run directory: %w", err)
		}
		listed := 0
		for _, entry := range entries {
			if listed == maxFiles {
				list[len(list)-1].More++
				continue
			}
			info, err := entry.Info()
			if os.IsNotExist(err) {
				continue // removed since ReadDir
			}
			if err != nil {
				return nil, fmt.Errorf("list the run directory: %w", err)
			}
			listed++
			list = append(list, file{Path: path.Join(folder.name, entry.Name()), Size: formatBytes(info.Size()), What: folder.what})
		}
	}
	return list, nil
}

func formatBytes(n int64) string {
	switch {
	case n < 1_000:
		return format.Counted(n, "byte")
	case n < 1_000_000:
		return fmt.Sprintf("%.1f kB", float64(n)/1e3)
	case n >= 1_000_000_000:
		return fmt.Sprintf("%.1f GB", float64(n)/1e9)
	}
	return fmt.Sprintf("%.1f MB", float64(n)/1e6)
}
