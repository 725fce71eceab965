package archive

import (
	"cmp"
	"crypto/sha256"
	"database/sql"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"pestle/campaign/result"
	"pestle/campaign/stored"
	"pestle/checker"
)

// errNotYet means that a campaign has no finished run yet.
var errNotYet = errors.New("no run has finished yet")

// unknownSettings is stored in place of a run's --set overrides when they cannot be
// recovered. That happens if an older release replayed or shrank a run that has since been
// deleted.
const unknownSettings = "(settings unknown)"

// derivedSuffix is appended to the "plan" column in the database to flag a run that was replayed or
// shrunk from another. No line counts such a run.
const derivedSuffix = "/shrunk"

// unknownWhole is the value of run.whole for a single run, and for a campaign that an earlier
// release imported and whose directory is gone.
const unknownWhole = ""

// importedDir holds the data read from one campaign or run directory.
type importedDir struct {
	key, pestle, build, settings string
	whole                        string            // see run.whole
	world                        map[string]string // where each scenario ran (sim, process or docker), by scenario name
	tested                       map[string]tested // by scenario name
	records                      []result.Record
}

func uniqueKey(x ...any) string {
	sum := sha256.Sum256([]byte(fmt.Sprint(x...)))
	return hex.EncodeToString(sum[:8])
}

func readCampaign(dir string) (importedDir, error) {
	id, records, err := stored.Records(dir)
	if err != nil {
		return importedDir{}, err
	}
	_, attempts, err := stored.AllRecords(dir)
	if err != nil {
		return importedDir{}, err
	}
	if len(records) == 0 || len(attempts) == 0 {
		return importedDir{}, errNotYet
	}
	first := attempts[0] // a later attempt may replace the first result
	t := importedDir{
		// The first run's timing distinguishes two campaigns with the same seeds.
		key:    uniqueKey(identityText(id), first.Scenario, first.Seed, first.At, first.Worked),
		pestle: id.Pestle, build: id.Binary, settings: asFlags(id.Settings), world: map[string]string{}, records: records, tested: map[string]tested{},
	}
	shard := id.Shard
	if c, err := result.Read(dir); err == nil { // a resumed campaign may have another shard
		shard = c.Shard
	}
	if t.whole = t.key; shard != nil {
		t.whole = uniqueKey(identityText(id), shard.From, shard.Seeds, shard.Count)
	}
	for _, s := range id.With(records).Scenarios {
		t.world[s.Name], t.tested[s.Name] = s.World, newTested(s.Name, s.Text, s.Subject, records)
		t.whole += t.tested[s.Name].subject
	}
	return t, nil
}

// identityText formats a campaign's identity as the text that is hashed into its unique
// database key. The format must not change, or campaigns in existing archives would be
// counted twice.
func identityText(id *stored.Identity) string {
	var scenarios []string
	for _, s := range id.Scenarios {
		scenarios = append(scenarios, fmt.Sprintf("{%s %s %s}", s.Name, s.World, s.Text))
	}
	return fmt.Sprintf("{%d %s %s %v %v}", id.Schema, id.Pestle, id.Binary, id.Settings, scenarios)
}

func asFlags(settings []string) string {
	text := ""
	for _, s := range settings {
		text += " --set " + s
	}
	return strings.TrimSpace(text)
}

// readRun reads a standalone run that is not part of a campaign.
func readRun(dir string) (importedDir, error) {
	v, err := stored.ReadVerdict(dir)
	if err != nil {
		return importedDir{}, err
	}
	r := result.Record{
		Scenario: v.Scenario, Seed: v.Seed, Outcome: v.Status, PlanHash: v.PlanHash, Version: v.Environment.Target,
		NotPassed: map[string]checker.Status{}, Figures: v.Figures,
	}
	if at, err := time.Parse(time.RFC3339, v.Started); err == nil {
		r.At = at.Unix()
	}
	for _, p := range v.Properties {
		if p.Status != checker.Pass {
			r.NotPassed[p.Slug] = p.Status
		}
		for _, violation := range p.Violations {
			r.Violations = append(r.Violations, result.Violation{Property: p.Slug, Cause: violation.Cause, Code: violation.Code, FaultClass: violation.FaultClass, Effect: violation.Effect}.Identified())
		}
	}
	t := importedDir{
		key: uniqueKey(v.Run, v.Started, v.PlanHash, v.TraceHash), pestle: v.Environment.Pestle, build: cmp.Or(v.Environment.Build, v.Environment.Pestle),
		world: map[string]string{v.Scenario: v.World}, records: []result.Record{r},
	}
	if v.FaultSummary != nil {
		t.records[0].SetFaults(v.FaultSummary)
	}
	t.tested = map[string]tested{v.Scenario: newTested(v.Scenario, "", v.Subject, t.records)}
	if t.settings = asFlags(v.Settings); v.Settings == nil {
		t.settings = unknownSettings
	}
	// The plan hash is used to recognize repeated runs, so it must include the scheduler
	// seed.
	if v.Noise != 0 {
		t.records[0].PlanHash += fmt.Sprint("/", v.Noise)
	}
	if v.Shrunk || v.Replayed {
		t.records[0].PlanHash += derivedSuffix
	}
	return t, nil
}

// write inserts or updates the campaign, its runs and its findings.
func (t importedDir) write(tx *sql.Tx, dir, stamp string) error {
	var id int64
	if err := tx.QueryRow(`INSERT INTO campaign (mark, dir, stamp, pestle, build, settings) VALUES (?, ?, ?, ?, ?, ?)
		ON CONFLICT (mark) DO UPDATE SET dir = excluded.dir, stamp = excluded.stamp, settings = excluded.settings RETURNING id`,
		t.key, dir, stamp, t.pestle, t.build, t.settings).Scan(&id); err != nil {
		return err
	}
	if _, err := tx.Exec("INSERT OR REPLACE INTO origin VALUES (?, ?)", id, t.whole); err != nil {
		return err
	}
	if err := t.writeTested(tx, id); err != nil {
		return err
	}
	run, err := tx.Prepare("INSERT OR REPLACE INTO run VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, 0, 0)") // closed when the transaction ends
	if err != nil {
		return err
	}
	for _, r := range t.records {
		notPassed, err := json.Marshal(r.NotPassed)
		if err != nil {
			return err
		}
		if _, err := run.Exec(id, r.Scenario, int64(r.Seed), t.world[r.Scenario], string(r.Outcome), r.PlanHash, r.At, r.Version, string(notPassed)); err != nil {
			return err
		}
	}
	// A later attempt may have replaced the result of a seed.
	if _, err := tx.Exec("DELETE FROM met WHERE campaign = ?", id); err != nil {
		return err
	}
	for _, f := range result.File(t.records) {
		fingerprint := checker.IdentifyCause(f.Property, f.Code, f.Cause).After(f.FaultClass).Fingerprint
		if _, err := tx.Exec("INSERT OR IGNORE INTO finding VALUES (?, ?, ?)", fingerprint, f.Property, f.Cause); err != nil {
			return err
		}
		for _, r := range f.Runs {
			if _, err := tx.Exec("INSERT OR IGNORE INTO met VALUES (?, ?, ?, ?)", id, r.Scenario, int64(r.Seed), fingerprint); err != nil {
				return err
			}
		}
	}
	return nil
}
