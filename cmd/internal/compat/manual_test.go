package compat

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"testing"
)

// TestManual checks that what the manual of the latest release shows still works.
func TestManual(t *testing.T) {
	program := needSuite(t)
	all := must(listReleases(source))(t)
	r := openRelease(t, all[len(all)-1].Number, program)
	t.Run("facts", r.checkFacts)
	t.Run("go examples", r.checkGoExamples)
	for _, reader := range clientReaders {
		t.Run(reader+" of the release", func(t *testing.T) { r.checkContents(t, r.unpack(t, filesPart), reader) })
		t.Run(reader+" of today", func(t *testing.T) {
			dir := r.unpack(t, filesPart)
			if err := writeClients(program, dir); err != nil {
				t.Fatal(err)
			}
			r.checkContents(t, dir, reader)
		})
	}
	t.Parallel()
	t.Run("system file", func(t *testing.T) { r.checkContents(t, r.unpack(t, filesPart), systemReader) })
	var allowed []string
	for _, b := range breaks {
		allowed = append(allowed, b.key)
	}
	report(t, r.differences, allowed)
}

// checkFacts compares the release's facts with those of the working tree.
func (r *release) checkFacts(t *testing.T) {
	now, err := factsNow()
	if err != nil {
		t.Error(err) // continue, so that the entries that are missing as a result are reported too
	}
	r.compare(must(manualOf(testdata).readFacts(factsPart))(t), now)
}

// checkGoExamples runs the release's Go examples as a user's own package, with today's packages.
func (r *release) checkGoExamples(t *testing.T) {
	dir := t.TempDir()
	if err := manualOf(testdata).unpack(examplesPart, dir); err != nil {
		t.Fatal(err)
	}
	examples := must(fs.Glob(os.DirFS(dir), "*/example_test.go"))(t)
	if len(examples) == 0 {
		t.Fatal("the recording has no Go example")
	}
	for _, name := range examples {
		folder := path.Dir(name)
		files := map[string]string{}
		for _, today := range must(fs.Glob(os.DirFS(source), folder+"/*_test.go"))(t) {
			files[today] = "" // the overlay deletes it
		}
		files[name] = filepath.Join(dir, name)
		if err := goWithOverlay(source, dir, files, nil, "test", "-vet=off", "-ldflags=-w", "./"+folder); err != nil {
			r.broken("example "+folder, "%v", err)
		}
	}
}
