package overview

import (
	"slices"

	"pestle/campaign/result"
	"pestle/internal/filepoint"
)

// fileTable shows a sweep's results by operation and fault.
type fileTable struct {
	*result.FileSweep
	Scenario string
	Faults   []filepoint.Fault
	Rows     []fileRow
}

type fileRow struct {
	Path      string // "" if it is that of the previous row
	Operation string
	Cells     []result.FileCell // one for each fault
}

func fileTables(c result.Campaign) (tables []fileTable) {
	for _, s := range c.Scenarios {
		if s.Files != nil && len(s.Files.Cells) > 0 {
			tables = append(tables, newFileTable(s))
		}
	}
	return tables
}

func newFileTable(s result.Scenario) fileTable {
	t := fileTable{FileSweep: s.Files, Scenario: s.Name, Faults: filepoint.Faults()}
	var previous result.FileCell
	for i, cell := range s.Files.Cells {
		isNewFile := i == 0 || cell.Path != previous.Path
		if isNewFile || cell.Operation != previous.Operation {
			t.Rows = append(t.Rows, fileRow{Operation: cell.Operation, Cells: make([]result.FileCell, len(t.Faults))})
		}
		row := &t.Rows[len(t.Rows)-1]
		if isNewFile {
			row.Path = cell.Path
		}
		if column := slices.Index(t.Faults, filepoint.Fault(cell.Fault)); column >= 0 {
			row.Cells[column] = cell
		}
		previous = cell
	}
	return t
}
