package process

import (
	"os/exec"
	"testing"
)

func TestLimitedLowersTheHardLimitAndKeepsArguments(t *testing.T) {
	args := limited([]string{"/bin/sh", "-c", `echo "$(ulimit -Hn) $0"`, "two $words"}, 200)
	if out, err := exec.Command(args[0], args[1:]...).Output(); string(out) != "200 two $words\n" {
		t.Errorf("the command prints %q: %v", out, err)
	}
}
