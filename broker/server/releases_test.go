package server

import (
	"bytes"
	"encoding/binary"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pestle/broker/internal/released"
	"pestle/broker/journal"
	"pestle/broker/nsq"
	"pestle/broker/server/datadir"
)

// directoryWith returns a new directory that has the given files.
func directoryWith(t *testing.T, files map[string][]byte) string {
	dir := t.TempDir()
	for name, data := range files {
		if err := os.WriteFile(filepath.Join(dir, name), data, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func filesIn(t *testing.T, dir string) map[string][]byte {
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	files := map[string][]byte{}
	for _, e := range entries {
		if files[e.Name()], err = os.ReadFile(filepath.Join(dir, e.Name())); err != nil {
			t.Fatal(err)
		}
	}
	return files
}

func TestServerStartsOnReleasedData(t *testing.T) {
	for _, release := range released.Releases() {
		rec := released.Load(t, release, 1)
		dir := directoryWith(t, rec.Nodes[0].Files)
		for range 2 { // the second start finds the directory migrated
			cfg := testConfig(openDir(t, dir))
			cfg.Core.FileSize, cfg.Core.DataGroups = released.FileSize, 4
			b := start(t, cfg)
			ch := rec.Channels[0]
			c := subscribe(t, b.TCPAddr().String(), ch.Topic, ch.Name, 100)
			for _, want := range ch.Messages {
				if n := c.want(nsq.NoticeDelivered); string(n.Body) != want.Body || string(n.ID[:]) != want.ID {
					t.Errorf("%s: got message %s, want %s", release, n.ID, want.ID)
				}
			}
			c.sock.Close()
			if err := b.end(t); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func TestForeignDirectoriesAreRefusedUnchanged(t *testing.T) {
	newer := journal.AppendFileHeader(nil, 1, 5)[:32]
	newer[8] = journal.Version + 1
	newer = binary.LittleEndian.AppendUint64(newer, uint64(journal.Sum(newer)))
	for _, c := range []struct {
		name string
		data []byte
		want string
	}{
		{datadir.FileName(1), newer, "written by a newer release"},
		{"nsqd.dat", []byte("{}"), "belongs to nsqd"},
		{"nsqd.123.dat", []byte("{}"), "belongs to nsqd"},
		{"orders:bill.diskqueue.000000.dat", []byte("x"), "belongs to nsqd"},
		{"orders.diskqueue.meta.dat", []byte("x"), "belongs to nsqd"},
	} {
		files := map[string][]byte{c.name: c.data}
		dir := directoryWith(t, files)
		if _, err := Open(testConfig(openDir(t, dir))); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.want)
		}
		if !maps.EqualFunc(filesIn(t, dir), files, bytes.Equal) {
			t.Errorf("%s: the directory has changed", c.name)
		}
	}
}

func TestNSQDFilesNextToAJournalGiveAWarning(t *testing.T) {
	files := released.Load(t, "0.2.0", 1).Nodes[0].Files
	files["nsqd.dat"] = []byte("{}")
	var log bytes.Buffer
	cfg := testConfig(openDir(t, directoryWith(t, files)))
	cfg.Core.DataGroups, cfg.Log = 4, slog.New(slog.NewTextHandler(&log, nil))
	if err := start(t, cfg).end(t); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(log.String(), `level=WARN msg="the data directory also contains files written by nsqd`) {
		t.Errorf("the log has no warning:\n%s", &log)
	}
}
