package app

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestOnlyControlsContainer(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "start.sh"), []byte("docker compose -f x.yml up -d\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		command, running string
		want             bool
	}{
		{"make serve", "make serve|/usr/bin/docker run app", true},
		{"./start.sh", "sh ./start.sh|sleep infinity", true},
		{"./serve", "python3 /usr/bin/docker-compose up", true},
		{"./start.sh", "sh ./start.sh|python3 app.py", false},      // the container is its database
		{"python3 app.py", "python3 app.py|docker run job", false}, // it runs its jobs in containers
		{"./poll.sh", "sh ./poll.sh|sleep 1", false},
	} {
		var running [][]string
		for process := range strings.SplitSeq(c.running, "|") {
			running = append(running, strings.Fields(process))
		}
		if got := onlyControlsContainer(strings.Fields(c.command), dir, running); got != c.want {
			t.Errorf("%s with %s: got %v", c.command, c.running, got)
		}
	}
}
