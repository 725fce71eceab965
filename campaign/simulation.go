package campaign

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"pestle/internal/rundir"
	"pestle/reports"
)

// readSimulation returns what the simulator showed of a run's failure, or nil if it was not asked.
func readSimulation(dir string) (*reports.Simulation, error) {
	path := filepath.Join(dir, rundir.SimulationName)
	var found *reports.Simulation
	data, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(data, &found)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("read %s: %w; remove the file, and pestle shrink writes it again", path, err)
	}
	return found, nil
}
