package main

import (
	"fmt"
	"os"
	"path/filepath"

	"pestle/campaign/stored"
	"pestle/internal/rundir"
)

// checkRunDir returns a helpful error if path is a file or a campaign directory instead of
// a run directory.
func checkRunDir(path string) error {
	info, err := os.Stat(path)
	switch {
	case err != nil || hasFile(path, rundir.PlanName):
		return nil
	case !info.IsDir():
		return fmt.Errorf("%s is a file, not a run: name the directory that contains the run's %s", path, rundir.PlanName)
	case hasFile(path, stored.ResultsName):
		return fmt.Errorf("%s is a campaign, not a run: name one of the runs that it kept, in %s", path, filepath.Join(path, "runs"))
	}
	return nil
}

func hasFile(dir, name string) bool {
	_, err := os.Stat(filepath.Join(dir, name))
	return err == nil
}
