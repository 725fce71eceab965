package rabbitmq

import (
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"pestle/systems"
	"pestle/systems/target"
)

func TestEachRunHasItsOwnPrivateCookie(t *testing.T) {
	seen := map[string]bool{}
	for range 2 {
		at := systems.Site{Dir: t.TempDir()}
		if err := New(target.Target{Kind: "rabbitmq"}.Complete()).Prepare(t.Context(), at); err != nil {
			t.Fatal(err)
		}
		path := filepath.Join(homeOf(at), ".erlang.cookie")
		cookie, _ := os.ReadFile(path)
		if info, err := os.Stat(path); err != nil || info.Mode() != 0o400 || len(cookie) < 20 || seen[string(cookie)] {
			t.Fatalf("the cookie %q is in %+v, %v", cookie, info, err)
		}
		seen[string(cookie)] = true
	}
}

// localContainer runs the commands of a container on this machine.
type localContainer struct {
	systems.Cluster
	env []string
}

func (l localContainer) Exec(ctx context.Context, _ systems.Node, c systems.Command, output io.Writer) error {
	cmd := exec.CommandContext(ctx, c.Args[0], c.Args[1:]...)
	cmd.Env = l.env
	cmd.Stdout = output
	return cmd.Run()
}

func TestACallInAContainerHasTheCookieInAFileOnly(t *testing.T) {
	bin, temporary := t.TempDir(), t.TempDir()
	const erlCall = "#!/bin/sh\necho \"$* file=$(cat \"$HOME/.erlang.cookie\")\"\n"
	if err := os.WriteFile(filepath.Join(bin, "erl_call"), []byte(erlCall), 0o755); err != nil {
		t.Fatal(err)
	}
	s := New(target.Target{Kind: "rabbitmq", Image: "rabbitmq:4"}.Complete())
	s.cluster = localContainer{env: []string{"PATH=" + bin + ":" + os.Getenv("PATH"), "TMPDIR=" + temporary, CookieVariable + "=zq9"}}
	output, err := s.callInContainer(t.Context(), systems.Node{}, "ok.", "caller")
	if arguments, inFile, _ := strings.Cut(string(output), " file="); err != nil || strings.Contains(arguments, "zq9") || inFile != "zq9\n" {
		t.Errorf("erl_call saw %q, %v", output, err)
	}
	if left, _ := os.ReadDir(temporary); len(left) > 0 {
		t.Errorf("the call left %v", left)
	}
}
