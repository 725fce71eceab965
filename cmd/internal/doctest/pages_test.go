//go:build docs

package doctest

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// pageLimit is the timeout for all commands of one documentation page.
const pageLimit = 30 * time.Minute

// TestPages executes the commands of every documentation page. It requires root: ".ci/run
// docs" runs it. Each page has its own network namespace, so the documented ports are free
// and no traffic leaves it. It also has its own PID namespace, so the servers that it
// starts exit with it.
func TestPages(t *testing.T) {
	root, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	pages, err := Pages(root)
	if err != nil {
		t.Fatal(err)
	}
	bin := t.TempDir()
	if out, err := exec.Command("go", "build", "-o", bin, "pestle/cmd/pestle").CombinedOutput(); err != nil {
		t.Fatalf("build pestle: %v\n%s", err, out)
	}
	for _, page := range pages {
		script := page.Script()
		if script == "" {
			continue
		}
		t.Run(page.Path, func(t *testing.T) {
			if !strings.Contains(script, "--world docker") { // containers need CPU time to keep their deadlines
				t.Parallel()
			}
			ctx, cancel := context.WithTimeout(t.Context(), pageLimit)
			defer cancel()
			cmd := exec.CommandContext(ctx, "unshare", "--net", "--pid", "--kill-child", "--mount-proc",
				"bash", "-c", "ip link set lo up || exit\n"+script)
			cmd.Dir = t.TempDir()
			cmd.Env = append(os.Environ(), "PATH="+bin+":"+os.Getenv("PATH"), "PESTLE_CHECKOUT="+root, "GOBIN="+t.TempDir())
			if out, err := cmd.CombinedOutput(); err != nil {
				t.Errorf("%v\n%s", err, out)
			}
		})
	}
}
