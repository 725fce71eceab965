package rundir

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func TestOnlyTheCallingUserCanReadTheSecrets(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, SecretsName)
	if err := os.WriteFile(path, nil, 0o644); err != nil {
		t.Fatal(err)
	}
	t.Setenv("SUDO_UID", "4321")
	owner := os.Geteuid()
	if owner == 0 {
		owner = 4321
	}
	if err := WriteSecrets(dir, map[string]string{"DB_PW": "a\"b"}); err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat(path)
	if err != nil || info.Mode() != 0o600 || int(info.Sys().(*syscall.Stat_t).Uid) != owner {
		t.Errorf("got %+v, %v; want the mode 0600 and the owner %d", info, err, owner)
	}
	if values, err := ReadSecrets(dir); err != nil || values["DB_PW"] != "a\"b" {
		t.Errorf("read %q, %v", values, err)
	}
}

func TestTheSecretsOfACopyStayPrivate(t *testing.T) {
	from, to := t.TempDir(), filepath.Join(t.TempDir(), "copy")
	values := map[string]string{"DB_PW": "hunter2"}
	inner := filepath.Join(from, "repeat")
	if err := errors.Join(os.Mkdir(inner, 0o755), WriteSecrets(from, values), WriteSecrets(inner, values), CopyRun(from, to)); err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(filepath.Join(to, SecretsName)); err != nil || info.Mode() != 0o600 {
		t.Errorf("got %+v, %v; want the mode 0600", info, err)
	}
	if entries, err := os.ReadDir(filepath.Join(to, "repeat")); err != nil || len(entries) > 0 {
		t.Errorf("the inner run has %v, %v", entries, err)
	}
}
