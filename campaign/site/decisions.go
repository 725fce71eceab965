package site

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"pestle/campaign/archive"
	"pestle/campaign/gate"
	"pestle/campaign/result"
	"pestle/internal/document"
	"pestle/reports"
)

// decisionParameter is the query parameter of the front page's address that selects the page
// of a decision. A path could collide with a directory of the folder.
const decisionParameter = "gate"

// decision is a decision of the release gate.
type decision struct {
	gate.Decision
	ID   string // identifies the content
	When string
	Dirs string // the campaigns that were judged

	at time.Time
}

// decisions returns the gate's decisions, newest first: those that pestle gate recorded in
// history.db, and those in the folder's directories. The error lists the unreadable ones.
func (s *Site) decisions() (list []decision, err error) {
	s.mu.Lock()
	stored, err := s.archive.Decisions()
	s.mu.Unlock()
	add := func(where string, one archive.Decision) {
		d, bad := document.Decode[gate.Decision](one.JSON, gate.Schema)
		if bad != nil {
			err = errors.Join(err, fmt.Errorf("read a decision of the gate in %s: %w", where, bad))
			return
		}
		id := fmt.Sprintf("%.8x", sha256.Sum256(one.JSON))
		if slices.ContainsFunc(list, func(o decision) bool { return o.ID == id }) {
			return
		}
		var dirs []string
		for _, c := range d.Campaigns {
			dirs = append(dirs, filepath.Base(c.Dir))
		}
		list = append(list, decision{Decision: d, ID: id, When: when(one.At), Dirs: strings.Join(dirs, ", "), at: one.At})
	}
	for _, one := range stored {
		add(archive.Name, one)
	}
	files, _ := fs.Glob(s.root.FS(), path.Join("*", gate.DecisionName)) // the pattern is valid
	for _, name := range files {
		one, bad := s.readDecision(name)
		if err = errors.Join(err, bad); bad == nil {
			add(name, one)
		}
	}
	slices.SortStableFunc(list, func(a, b decision) int { return b.at.Compare(a.at) })
	return list, err
}

func (s *Site) readDecision(name string) (d archive.Decision, err error) {
	info, err := s.root.Stat(name)
	if err != nil {
		return d, err
	}
	if !info.Mode().IsRegular() || info.Size() > document.Most {
		return d, fmt.Errorf("%s is not a decision of the gate", name)
	}
	d.At = info.ModTime().Truncate(time.Second) // the precision of history.db
	d.JSON, err = s.root.ReadFile(name)
	return d, err
}

// decision serves the page of one decision.
func (s *Site) decision(w http.ResponseWriter, id string) {
	list, _ := s.decisions() // the front page reports the unreadable ones
	i := slices.IndexFunc(list, func(d decision) bool { return d.ID == id })
	if i < 0 {
		http.Error(w, "this folder has no such decision of the gate; the front page lists them", http.StatusNotFound)
		return
	}
	var content bytes.Buffer
	err := gate.HTML(&content, list[i].Decision, func(dir string) string { return s.reportOf(list[i].Decision, dir) })
	servePage(w, content.Bytes(), err)
}

// reportOf returns the path of the page of a campaign that a decision has judged, or of one of its runs. It returns ""
// if there is none, or if the directory has other runs by now.
func (s *Site) reportOf(d gate.Decision, dir string) string {
	for _, judged := range d.Campaigns {
		inside, err := filepath.Rel(judged.Dir, dir)
		if err != nil || !filepath.IsLocal(inside) {
			continue
		}
		name := filepath.Base(judged.Dir)
		now, _ := result.Read(filepath.Join(s.folder, name)) // a campaign without a summary is another one
		report := filepath.Join(name, inside, reports.ReportName)
		if _, err := os.Stat(filepath.Join(s.folder, report)); err == nil && now.Newest == judged.Newest {
			return report
		}
	}
	return ""
}
