package fleet

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pestle/campaign/result"
	"pestle/campaign/stored"
)

const ordersScenario = "name: orders\ntarget: {kind: nats, flags: [--config=broker.conf]}\nfaults: []\n"

// placeFiles creates files below root. Those that are no scenario hold their own name.
func placeFiles(t *testing.T, root string, names ...string) {
	t.Helper()
	for _, name := range names {
		path, text := filepath.Join(root, name), "# "+filepath.Base(name)+"\n"
		if filepath.Ext(name) == ".yaml" {
			text = ordersScenario
		}
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// startRecords writes the header of a campaign that starts in the working directory.
func startRecords(t *testing.T, out string) {
	t.Helper()
	l, _, err := openResults(out, stored.Identity{Schema: stored.RecordSchema})
	if err != nil {
		t.Fatal(err)
	}
	if err := l.close(); err != nil {
		t.Fatal(err)
	}
}

func TestAScenarioIsFoundFromAnotherDirectoryOrMachine(t *testing.T) {
	const git = "a/.git/HEAD"
	for name, c := range map[string]struct {
		files          string // besides the scenario a/ci/s/orders.yaml, whose campaign starts in a/ci
		out            string // the campaign's directory
		move           [2]string
		gate, campaign string // where the gate runs, and where the campaign is by then
		want           string // the working directory that is found
	}{
		"another directory":      {"", "a/results/x", [2]string{}, "other", "a/results/x", "a/ci"},
		"a moved campaign":       {"", "a/results/x", [2]string{"a/results", "other/deep"}, "other", "other/deep/x", "a/ci"},
		"a moved project":        {"", "a/results/x", [2]string{"a", "b"}, "other", "b/results/x", "b/ci"},
		"another machine":        {git, "x", [2]string{"a", "other/b"}, "other/b", "x", "other/b/ci"},
		"a second checkout":      {git + " b/.git/HEAD b/ci/s/orders.yaml b/ci/broker.conf", "a/x", [2]string{}, "b", "a/x", "b/ci"},
		"a namesake in checkout": {git + " a/shop/s/orders.yaml", "a/x", [2]string{}, "a/shop", "a/x", "a/ci"},
		"no record":              {"", "a/ci/all/x", [2]string{"a/ci/all/x/" + stored.ResultsName, "gone"}, "other", "a/ci/all/x", "a/ci"},
		"no checkout":            {git, "x", [2]string{"a", "other/b"}, "other", "x", ""},
	} {
		t.Run(name, func(t *testing.T) {
			root := physicalPath(t.TempDir())
			in := func(path string) string { return filepath.Join(root, path) }
			placeFiles(t, root, strings.Fields("a/ci/s/orders.yaml a/ci/broker.conf other/keep "+c.files)...)
			t.Chdir(in("a/ci"))
			startRecords(t, in(c.out))
			s := result.Scenario{Name: "orders", File: "s/orders.yaml", World: "process"}
			_, wantHash, tested := Local{}.Present(in(c.out), s, nil)
			if c.move[0] != "" {
				if err := os.Rename(in(c.move[0]), in(c.move[1])); err != nil {
					t.Fatal(err)
				}
			}
			t.Chdir(in(c.gate))
			file, hash, now := Local{}.Present(in(c.campaign), s, nil)
			if here := physicalPath("."); here != in(c.gate) {
				t.Errorf("the working directory is now %s", here)
			}
			if c.want == "" {
				if file != "" || now != nil {
					t.Errorf("found %s", file)
				}
				return
			}
			if file != in(c.want+"/s/orders.yaml") || hash != wantHash || now == nil {
				t.Fatalf("found %q with the hash %q", file, hash)
			}
			if changes := now.ChangesSince(*tested); len(changes) > 0 || now.Plans != tested.Plans || now.Digest() == "" {
				t.Errorf("the subject is %+v, and was %+v", now, tested)
			}
		})
	}
}

func TestAnAbsoluteScenarioPathMovesWithItsProject(t *testing.T) {
	root := physicalPath(t.TempDir())
	placeFiles(t, root, "a/orders.yaml")
	t.Chdir(root + "/a")
	startRecords(t, "shard")
	parts := &Parts{List: []Part{{Dir: "shard"}}}
	id, err := stored.ReadIdentity("shard")
	if err != nil {
		t.Fatal(err)
	}
	parts.id = *id
	if err := parts.CopyTo("../merged"); err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	moved := root + "-moved"
	if err := os.Rename(root, moved); err != nil {
		t.Fatal(err)
	}
	file, _, _ := Local{}.Present(moved+"/merged", result.Scenario{Name: "orders", File: root + "/a/orders.yaml", World: "process"}, nil)
	if file != moved+"/a/orders.yaml" {
		t.Errorf("found %q", file)
	}
}

func TestTheOverridesOfABuiltInScenarioFindTheirFiles(t *testing.T) {
	root := t.TempDir()
	placeFiles(t, root, "a/redis.conf")
	t.Chdir(root + "/a")
	startRecords(t, root+"/x")
	present := func() string {
		_, hash, _ := Local{}.Present(root+"/x", result.Scenario{Name: "redis-files", File: "targets/redis-files", World: "process"}, []string{"target.config=redis.conf"})
		return hash
	}
	want := present()
	t.Chdir(root)
	if got := present(); got != want || got == "" {
		t.Errorf("the hash is %q, and was %q", got, want)
	}
	if err := os.RemoveAll("a"); err != nil {
		t.Fatal(err)
	}
	if got := present(); got != "" {
		t.Errorf("without the file, the hash is %q", got)
	}
}
