package archive

import (
	"database/sql"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"

	_ "modernc.org/sqlite" // pure-Go SQLite driver

	"pestle/campaign/stored"
	"pestle/reports"
)

// Name is the name of the archive's database file, in the folder that holds the campaigns.
const Name = "history.db"

// schema is the version of the database format, stored in SQLite's user_version.
const schema = 1

const tables = `
CREATE TABLE campaign (
	id       INTEGER PRIMARY KEY,
	mark     TEXT NOT NULL UNIQUE, -- hash of the campaign's identity and first run; directory names can be reused
	dir      TEXT NOT NULL,        -- base name of the campaign's directory
	stamp    TEXT NOT NULL,        -- size and modification time of the file at its last import
	pestle   TEXT NOT NULL,        -- version of Pestle
	build    TEXT NOT NULL,        -- SHA-256 of the pestle binary
	settings TEXT NOT NULL         -- scenario overrides, as on the command line: --set path=value …
);
CREATE TABLE run (
	campaign   INTEGER NOT NULL REFERENCES campaign,
	scenario   TEXT NOT NULL,
	seed       INTEGER NOT NULL,  -- the unsigned 64-bit seed, stored as a signed integer
	world      TEXT NOT NULL,
	outcome    TEXT NOT NULL,
	plan       TEXT NOT NULL,     -- plan hash; a standalone run adds its scheduler seed and whether it was replayed or shrunk
	at         INTEGER NOT NULL,  -- time of the run in Unix seconds; 0 if unknown
	version    TEXT NOT NULL,     -- version of the system under test
	not_passed TEXT NOT NULL,     -- JSON object with the status of each property that did not pass
	recovery   INTEGER NOT NULL,  -- this column and the next are unused, and 0 in new rows; see the table figures
	latency    INTEGER NOT NULL,
	PRIMARY KEY (campaign, scenario, seed)
) WITHOUT ROWID;
CREATE TABLE finding (
	fingerprint TEXT PRIMARY KEY,
	property    TEXT NOT NULL,
	cause       TEXT NOT NULL
) WITHOUT ROWID;
CREATE TABLE met ( -- the findings of each failed run
	campaign    INTEGER NOT NULL,
	scenario    TEXT NOT NULL,
	seed        INTEGER NOT NULL,
	fingerprint TEXT NOT NULL REFERENCES finding,
	PRIMARY KEY (campaign, scenario, seed, fingerprint)
) WITHOUT ROWID;
`

// optionalTables hold what earlier releases did not record, so a campaign may have no row in them.
const optionalTables = `
CREATE TABLE IF NOT EXISTS origin (
	campaign INTEGER PRIMARY KEY REFERENCES campaign,
	whole    TEXT NOT NULL -- equal for the shards of one campaign; empty for a single run
);
CREATE TABLE IF NOT EXISTS tested ( -- the columns are those of the type tested
	campaign INTEGER NOT NULL REFERENCES campaign,
	scenario TEXT NOT NULL,
	subject  TEXT NOT NULL,
	recipe   TEXT NOT NULL,
	faults   TEXT NOT NULL,
	PRIMARY KEY (campaign, scenario)
) WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS subject (
	campaign INTEGER NOT NULL REFERENCES campaign,
	scenario TEXT NOT NULL,
	json     TEXT NOT NULL, -- as in campaign.json; null if it was not recorded
	PRIMARY KEY (campaign, scenario)
) WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS figures (
	campaign INTEGER NOT NULL REFERENCES campaign,
	scenario TEXT NOT NULL,
	seed     INTEGER NOT NULL,
	json     TEXT NOT NULL, -- as in verdict.json; null if they were not recorded
	PRIMARY KEY (campaign, scenario, seed)
) WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS decision (
	id   INTEGER PRIMARY KEY,
	at   INTEGER NOT NULL, -- when the gate decided, in Unix seconds
	json TEXT NOT NULL     -- the decision, as in gate.json
);
`

// Archive is an open history.db.
type Archive struct {
	folder string
	db     *sql.DB
}

// Open opens the archive in a folder, creating it if needed.
func Open(folder string) (*Archive, error) {
	if info, err := os.Stat(folder); err != nil || !info.IsDir() {
		return nil, fmt.Errorf("open the campaign history: there is no folder %s; pass the folder that contains your campaigns", folder)
	}
	path, err := filepath.Abs(filepath.Join(folder, Name))
	if err != nil {
		return nil, fmt.Errorf("open the history: %w", err)
	}
	// Immediate transactions and a busy timeout serialize campaigns that finish at the same
	// time.
	place := url.URL{Scheme: "file", Path: path, RawQuery: "_txlock=immediate&_pragma=busy_timeout(60000)"}
	db, err := sql.Open("sqlite", place.String())
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", path, err)
	}
	a := &Archive{folder: folder, db: db}
	if err := a.prepare(); err != nil {
		return nil, errors.Join(fmt.Errorf("history %s: %w", path, err), db.Close())
	}
	return a, nil
}

// Close closes the file.
func (a *Archive) Close() error { return a.db.Close() }

func (a *Archive) prepare() error {
	return a.inTransaction(func(tx *sql.Tx) error {
		var is int
		if err := tx.QueryRow("PRAGMA user_version").Scan(&is); err != nil {
			return err
		}
		switch is {
		case schema:
			_, err := tx.Exec(optionalTables)
			return err
		case 0:
			_, err := tx.Exec(tables + optionalTables + fmt.Sprintf("PRAGMA user_version = %d", schema))
			return err
		}
		return fmt.Errorf("the file has format version %d, but this build reads version %d: move the file away, and Pestle will rebuild it from the campaign directories", is, schema)
	})
}

// inTransaction runs do in a transaction, and rolls back if do returns an error.
func (a *Archive) inTransaction(do func(*sql.Tx) error) error {
	tx, err := a.db.Begin()
	if err != nil {
		return err
	}
	if err := do(tx); err != nil {
		return errors.Join(err, tx.Rollback())
	}
	return tx.Commit()
}

// Take imports new results from folder, which is a campaign directory, a run directory, or
// the parent of such directories. The error lists the directories that could not be read;
// all others are imported.
func (a *Archive) Take(folder string) error {
	if taken, err := a.importDir(folder); taken || err != nil {
		return err
	}
	entries, err := os.ReadDir(folder)
	if err != nil {
		return fmt.Errorf("list campaigns: %w", err)
	}
	var wrong []error
	for _, e := range entries {
		if e.IsDir() {
			_, err := a.importDir(filepath.Join(folder, e.Name()))
			wrong = append(wrong, err)
		}
	}
	return errors.Join(wrong...)
}

// stampOf returns a string that changes whenever an imported file does: its size and modification time.
// Its prefix forces a new import of what earlier releases imported, which stored one cause for each run.
func stampOf(info fs.FileInfo) string {
	return fmt.Sprint("3 ", info.Size(), " ", info.ModTime().UnixNano())
}

// importDir imports one directory, and reports whether it holds a campaign or a run.
func (a *Archive) importDir(dir string) (bool, error) {
	for _, kind := range []struct {
		file string
		read func(dir string) (importedDir, error)
	}{{stored.ResultsName, readCampaign}, {reports.VerdictName, readRun}} {
		info, err := os.Stat(filepath.Join(dir, kind.file))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return false, err
		}
		stamp := stampOf(info)
		known := 0
		if err := a.db.QueryRow("SELECT count(*) FROM campaign JOIN origin ON origin.campaign = id JOIN tested ON tested.campaign = id JOIN subject ON subject.campaign = id WHERE dir = ? AND stamp = ?", filepath.Base(dir), stamp).Scan(&known); err != nil {
			return false, err
		}
		if known > 0 {
			return true, nil
		}
		t, err := kind.read(dir)
		if errors.Is(err, errNotYet) {
			return true, nil
		}
		if err == nil {
			err = a.inTransaction(func(tx *sql.Tx) error { return t.write(tx, filepath.Base(dir), stamp) })
		}
		return true, err
	}
	return false, nil
}
