package stored

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"pestle/campaign/result"
	"pestle/internal/textfile"
	"pestle/reports/subject"
	"pestle/services/report"
)

// Identity is the first line of results.ndjson. A campaign can be resumed or merged only
// with an equal identity. Seeds are excluded, so that a campaign can be extended with more
// seeds.
type Identity struct {
	Schema    int        `json:"schema"` // version of the record format
	Pestle    string     `json:"pestle"` // Pestle's version line
	Binary    string     `json:"binary"` // hex SHA-256 of the binary; another build may give other verdicts
	Settings  []string   `json:"settings"`
	Scenarios []Scenario `json:"scenarios"`
	// Shard is the shard with which the campaign was first started. It is not compared.
	Shard *result.Shard `json:"shard,omitempty"`
	// Machine identifies the host on which the campaign was first started. No result depends on it.
	Machine string `json:"machine,omitempty"`
	// WorkDir is where the campaign was first started. It is not compared, and is zero in the records
	// of release 0.10.0 and earlier.
	WorkDir WorkDir `json:"work_dir,omitzero"`
}

// WorkDir is the working directory of a campaign, at which the relative paths of its command start.
// Its paths have no symbolic links, and one that is not known is "".
type WorkDir struct {
	Absolute     string `json:"absolute,omitempty"`
	FromCampaign string `json:"from_campaign,omitempty"` // relative to the campaign's directory
	InCheckout   string `json:"in_checkout,omitempty"`   // relative to the top of its git checkout
}

// Scenario identifies one scenario of a campaign.
type Scenario struct {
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

// RecordSchema is the version of the records' format.
const RecordSchema = 1

// Differs describes the first difference between two identities, or returns "" if they
// match.
func (a Identity) Differs(b Identity) string {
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

// With returns the identity with what the records add to its subjects.
func (a Identity) With(records []result.Record) Identity {
	a.Scenarios = slices.Clone(a.Scenarios)
	for i, s := range a.Scenarios {
		if s.Subject == nil {
			continue
		}
		known := *s.Subject
		for j := range records {
			if records[j].Scenario == s.Name {
				records[j].AddTo(&known)
			}
		}
		a.Scenarios[i].Subject = &known
	}
	return a
}

// SubjectDiffers describes how the subjects differ from those of an identity with the same
// scenarios, or returns "".
func (a Identity) SubjectDiffers(old Identity) string {
	for i, s := range a.Scenarios {
		now, was := s.Subject, old.Scenarios[i].Subject
		if now == nil || was == nil {
			continue
		}
		if changes := now.ChangesSince(*was); len(changes) > 0 {
			return fmt.Sprintf("the subject of %s is not the same: %s", s.Name, changes)
		}
		if ours, theirs := replacedInPlans(now), replacedInPlans(was); !slices.Equal(ours, theirs) {
			return fmt.Sprintf("the faults of %s that were replaced by weaker ones changed from %q to %q", s.Name, theirs, ours)
		}
	}
	return ""
}

// replacedInPlans names the replaced faults that are known before a run.
func replacedInPlans(s *subject.Subject) []string {
	return slices.DeleteFunc(s.Replaced(), func(name string) bool { return name == report.StepFaults })
}

// ReadIdentity reads the identity of the campaign in dir, without reading its records.
func ReadIdentity(dir string) (*Identity, error) {
	file, err := os.Open(filepath.Join(dir, ResultsName))
	if err != nil {
		return nil, err
	}
	defer file.Close()
	var id Identity
	if err := json.NewDecoder(io.LimitReader(textfile.NewReader(file), result.MaxRecord)).Decode(&id); err != nil {
		return nil, fmt.Errorf("read %s: %w", file.Name(), err)
	}
	return &id, nil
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
