package external

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"pestle/systems/target"
)

func TestAuthVariables(t *testing.T) {
	file := filepath.Join(t.TempDir(), "password")
	secured := target.Target{Running: []target.Node{{Address: "mq.test:1"}}, Auth: &target.Auth{User: "qa", PasswordFile: file, TLS: true}}
	if _, err := AuthVariables(secured); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("without the file: %v", err)
	}
	if err := os.WriteFile(file, []byte(" two words \r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	want := []string{"PESTLE_AUTH_USER=qa", "PESTLE_AUTH_PASSWORD= two words ", "PESTLE_AUTH_TLS=true", "PESTLE_AUTH_SERVER_NAME=mq.test"}
	if env, err := AuthVariables(secured); err != nil || !slices.Equal(env, want) {
		t.Errorf("%q, %v", env, err)
	}
}
