package fleet

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"pestle/campaign/result"
	"pestle/internal/rundir"
	"pestle/internal/textfile"
	"pestle/reports/subject"
)

// ResultsName is the name of the file in a campaign's directory that holds one record per
// attempt at a run.
const ResultsName = rundir.CampaignResultsName

// ErrInUse means that the output directory holds another campaign or unrelated files.
var ErrInUse = errors.New("choose a different directory with --out, or remove it")

// Identity is the first line of results.ndjson. A campaign can be resumed or merged only
// with an equal identity. Seeds are excluded, so that a campaign can be extended with more
// seeds.
type Identity struct {
	Schema    int            `json:"schema"` // version of the record format
	Pestle    string         `json:"pestle"` // Pestle's version line
	Binary    string         `json:"binary"` // hex SHA-256 of the binary; another build may give other verdicts
	Settings  []string       `json:"settings"`
	Scenarios []sameScenario `json:"scenarios"`
	// Shard is the shard with which the campaign was first started. It is not compared.
	Shard *result.Shard `json:"shard,omitempty"`
	// Machine identifies the host on which the campaign was first started. No result depends on it.
	Machine string `json:"machine,omitempty"`
}

type sameScenario struct {
	Name  string `json:"name"`
	World string `json:"world"`
	Text  string `json:"text"` // hex SHA-256 of the scenario file
	// File is the scenario as it was named on the command line. It is only used to print
	// commands, is not compared, and is empty in the records of older releases.
	File string `json:"file,omitempty"`
	// Release is the flag that selects the broker's release in a command; see campaign.ReleaseFlag.
	Release string `json:"release,omitempty"`
	// Subject is what the scenario tested, as known before its first run; nil in older releases.
	Subject *subject.Subject `json:"subject,omitempty"`
}

// recordSchema is the version of the records' format.
const recordSchema = 1

func hashOf(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}

// differs describes the first difference between two identities, or returns "" if they
// match.
func (a Identity) differs(b Identity) string {
	switch {
	case a.Schema != b.Schema:
		return fmt.Sprintf("that campaign's records have format version %d, but this build writes version %d", b.Schema, a.Schema)
	case a.Pestle != b.Pestle || a.Binary != b.Binary:
		return fmt.Sprintf("that campaign was run by a different build of Pestle (%s, %.12s; this one is %s, %.12s)", b.Pestle, b.Binary, a.Pestle, a.Binary)
	case !slices.Equal(a.Settings, b.Settings):
		return fmt.Sprintf("that campaign had the settings %q, not %q", b.Settings, a.Settings)
	case len(a.Scenarios) != len(b.Scenarios):
		return fmt.Sprintf("the number of scenarios in that campaign was %d, not %d", len(b.Scenarios), len(a.Scenarios))
	}
	for i, s := range a.Scenarios {
		switch had := b.Scenarios[i]; {
		case had.Name != s.Name || had.World != s.World:
			return fmt.Sprintf("that campaign ran %s with --world %s, not %s with --world %s", had.Name, had.World, s.Name, s.World)
		case had.Text != s.Text:
			return fmt.Sprintf("that campaign ran a different version of the scenario file of %s, or of a file that it names", s.Name)
		}
	}
	return ""
}

// resultsFile is an open, locked results.ndjson.
type resultsFile struct {
	file *os.File
	id   Identity // the file's first line
}

// openResults opens results.ndjson, creating it if the directory is empty, and returns the
// existing records. It returns ErrInUse if the directory holds another campaign or
// unrelated files.
func openResults(dir string, id Identity) (*resultsFile, []result.Record, error) {
	if info, err := os.Stat(dir); err == nil && !info.IsDir() {
		return nil, nil, fmt.Errorf("%s is a file: %w", dir, ErrInUse)
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, nil, fmt.Errorf("create the campaign directory: %w", err)
	}
	path := filepath.Join(dir, ResultsName)
	if _, err := os.Stat(path); errors.Is(err, os.ErrNotExist) {
		held, err := os.ReadDir(dir)
		if err != nil {
			return nil, nil, fmt.Errorf("read the campaign's directory: %w", err)
		}
		if len(held) > 0 {
			return nil, nil, fmt.Errorf("%s is not empty and is not a campaign directory: %w", dir, ErrInUse)
		}
	}
	file, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o644)
	if err != nil {
		return nil, nil, fmt.Errorf("open the campaign's records: %w", err)
	}
	l := &resultsFile{file: file, id: id}
	records, err := l.load(dir, id)
	if err != nil {
		file.Close()
		return nil, nil, err
	}
	return l, records, nil
}

func (l *resultsFile) load(dir string, id Identity) ([]result.Record, error) {
	if err := lockResults(l.file); err != nil {
		if errors.Is(err, syscall.EWOULDBLOCK) {
			return nil, fmt.Errorf("another campaign is running in %s: wait for it, or %w", dir, ErrInUse)
		}
		return nil, fmt.Errorf("lock %s: %w", l.file.Name(), err)
	}
	had, records, whole, err := readResults(l.file)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", l.file.Name(), err)
	}
	if had != nil && id.startsAfresh(dir, *had, records) {
		had, whole = nil, 0
	}
	if err := l.prepareToAppend(whole); err != nil {
		return nil, fmt.Errorf("prepare %s for more results: %w", l.file.Name(), err)
	}
	if had == nil {
		if err := send(l.file, id); err != nil {
			return nil, fmt.Errorf("write the header of %s: %w", l.file.Name(), err)
		}
		return nil, nil
	}
	if why := id.differs(*had); why != "" {
		return nil, fmt.Errorf("%s contains a different campaign: %s; %w", dir, why, ErrInUse)
	}
	if why := id.subjectDiffers(had.With(records)); why != "" {
		return nil, fmt.Errorf("the results in %s cannot be reused, because %s; %w", dir, why, ErrInUse)
	}
	l.id = *had
	return records, nil
}

// startsAfresh reports whether the campaign in dir has tested nothing that would keep it from taking
// another subject. The system may have been installed since.
func (a Identity) startsAfresh(dir string, old Identity, lines []result.Record) bool {
	if a.differs(old) != "" || len(ledgerOf(lines).records) > 0 {
		return false
	}
	noneToKeep := len(lines) == 0 || a.subjectDiffers(old.With(lines)) != ""
	return noneToKeep && len(UnrecordedFailures(dir)) == 0
}

// prepareToAppend truncates the file's text to the given length, which removes the torn
// last line of a killed campaign. It also rewrites the file as UTF-8 with a final newline,
// in case an editor changed the encoding.
func (l *resultsFile) prepareToAppend(whole int64) error {
	saved, err := os.ReadFile(l.file.Name())
	if err != nil {
		return err
	}
	text := textfile.Decode(saved)
	text = text[:whole:whole]
	if whole > 0 && text[whole-1] != '\n' {
		text = append(text, '\n')
	}
	same := 0
	for same < min(len(saved), len(text)) && saved[same] == text[same] {
		same++
	}
	if err := l.file.Truncate(int64(same)); err != nil {
		return err
	}
	_, err = l.file.Write(text[same:])
	return err
}

// readResults reads the header line (the campaign's identity) and the records. It skips
// blank lines and a torn last line; a complete last line needs no newline. It also returns
// the length of the decoded text without the torn line. The identity is nil if the file has
// no complete line.
func readResults(file io.Reader) (id *Identity, records []result.Record, whole int64, err error) {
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

func parseIdentity(text []byte) (*Identity, error) {
	var id Identity
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	if err := d.Decode(&id); err != nil {
		return nil, err
	}
	if _, err := d.Token(); err != io.EOF {
		return nil, errors.New("the line has more than one JSON object")
	}
	return &id, nil
}

// add appends a record with a single write.
func (l *resultsFile) add(r result.Record) error {
	text, err := result.AppendRecord(nil, r)
	if err != nil {
		return err
	}
	if _, err := l.file.Write(text); err != nil {
		return fmt.Errorf("record the result of %s, seed %d: %w", r.Scenario, r.Seed, err)
	}
	return nil
}

func (l *resultsFile) close() error { return l.file.Close() }
