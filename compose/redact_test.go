package compose

import (
	"archive/tar"
	"bytes"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"

	"pestle/internal/secret"
)

func TestASecretIsRedactedHoweverItIsSplit(t *testing.T) {
	const output = "a hunter2\n\nb hunter2"
	for size := range len(output) {
		var log strings.Builder
		w := &redactingWriter{to: &log, redactor: secret.Replacer([]string{"hunter2"})}
		for piece := range slices.Chunk([]byte(output), size+1) {
			_, _ = w.Write(piece)
		}
		if err := w.flush(); err != nil || log.String() != "a REDACTED\n\nb REDACTED" {
			t.Errorf("in pieces of %d: %q, %v", size+1, log.String(), err)
		}
	}
}

func TestCredentialsAndLinksStayOnTheEngine(t *testing.T) {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	err := w.WriteHeader(&tar.Header{Name: "pestle/link", Typeflag: tar.TypeSymlink, Linkname: "/"})
	for _, name := range []string{"", "auth/", "auth/key", "plan.json", "logs/", "logs/a.log"} {
		err = errors.Join(err, w.WriteHeader(&tar.Header{Name: "pestle/" + name}))
	}
	dir := t.TempDir()
	var got []string
	err = errors.Join(err, w.Close(), extractRun(&archive, dir), fs.WalkDir(os.DirFS(dir), ".", func(name string, _ fs.DirEntry, err error) error {
		got = append(got, name)
		return err
	}))
	if err != nil || !slices.Equal(got, []string{".", "logs", "logs/a.log"}) {
		t.Errorf("extracted %v, %v", got, err)
	}
}
