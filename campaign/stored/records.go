package stored

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"pestle/campaign/result"
	"pestle/internal/rundir"
	"pestle/internal/textfile"
	"pestle/internal/worlds"
)

// ResultsName is the name of the file in a campaign's directory that holds one record per
// attempt at a run.
const ResultsName = rundir.CampaignResultsName

// Records reads a campaign's identity and the record of each finished run. The campaign may
// still be running.
func Records(dir string) (*Identity, []result.Record, error) {
	id, lines, err := AllRecords(dir)
	records := LedgerOf(lines).Records
	for i := range records {
		records[i].Hazards = upgradeHazards(records[i].Hazards)
	}
	return id, records, err
}

// AllRecords is like Records, but also returns the attempts that were cut off or replaced. It keeps
// the order of the file.
func AllRecords(dir string) (*Identity, []result.Record, error) {
	file, err := os.Open(filepath.Join(dir, ResultsName))
	if err != nil {
		return nil, nil, fmt.Errorf("read the campaign's records: %w", err)
	}
	defer file.Close()
	id, records, _, err := ParseResults(file)
	if err == nil && id == nil {
		err = errors.New("the file is empty")
	}
	if err != nil {
		return nil, nil, fmt.Errorf("read %s: %w", file.Name(), err)
	}
	return id, records, nil
}

// ParseResults reads the header line (the campaign's identity) and the records. It skips
// blank lines and a torn last line; a complete last line needs no newline. It also returns
// the length of the decoded text without the torn line. The identity is nil if the file has
// no complete line.
func ParseResults(file io.Reader) (id *Identity, records []result.Record, whole int64, err error) {
	in := bufio.NewReaderSize(textfile.NewReader(file), result.MaxRecord+1)
	for number := 1; ; number++ {
		text, err := in.ReadSlice('\n')
		switch {
		case errors.Is(err, io.EOF) && !json.Valid(text):
			return id, records, whole, nil
		case errors.Is(err, bufio.ErrBufferFull):
			return nil, nil, 0, fmt.Errorf("line %d is longer than %d bytes", number, result.MaxRecord)
		case err != nil && !errors.Is(err, io.EOF):
			return nil, nil, 0, fmt.Errorf("line %d: %w", number, err)
		case len(bytes.TrimSpace(text)) == 0:
			whole += int64(len(text))
			continue
		}
		if id == nil {
			if id, err = parseIdentity(text); err != nil {
				return nil, nil, 0, fmt.Errorf("line 1: invalid campaign header: %w; the campaign cannot be resumed: %w", err, ErrInUse)
			}
		} else {
			r, err := result.ParseRecord(text)
			if err != nil {
				return nil, nil, 0, fmt.Errorf("line %d: %w; delete this line to run its seed again", number, err)
			}
			records = append(records, r)
		}
		whole += int64(len(text))
	}
}

// OpenRuns returns the runs that have a directory in the campaign's, and no final result.
func OpenRuns(dir string, id Identity, lines []result.Record) (open []Run) {
	entries, _ := os.ReadDir(filepath.Join(dir, "runs")) // a campaign may have kept no run
	results := LedgerOf(lines)
	for _, e := range entries {
		for _, s := range id.Scenarios {
			number, named := strings.CutPrefix(e.Name(), s.Name+"-")
			seed, err := strconv.ParseUint(number, 10, 64)
			if named && err == nil && !worlds.IsSimulated(s.World) && !results.IsFinal(Run{s.Name, seed}) {
				open = append(open, Run{s.Name, seed})
			}
		}
	}
	return open
}

// ErrInUse means that the output directory holds another campaign or unrelated files.
var ErrInUse = errors.New("choose a different directory with --out, or remove it")
