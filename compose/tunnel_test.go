package compose

import (
	"archive/tar"
	"bytes"
	"errors"
	"io/fs"
	"os"
	"slices"
	"testing"
)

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
