package driver

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pestle/scenarios"
)

// A run whose program is not found keeps real time, and so tests less.
func TestAProgramIsFoundIfItsNameIsASecret(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "orderservice"), []byte("#!/bin/sh\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("DB_PASSWORD", "orderservice")
	const text = "name: a\ntarget: {kind: pestle}\napplication: {command: [./orderservice], effects: {command: [sh]}}\nfaults: standard\n"
	s, err := scenarios.Parse(filepath.Join(dir, "a.yaml"), []byte(text), nil)
	if err != nil {
		t.Fatal(err)
	}
	plan, err := scenarios.Expand(s.In(scenarios.WorldProcess), 1)
	if err != nil {
		t.Fatal(err)
	}
	plan = plan.Sealed()
	if strings.Contains(string(plan.Canonical()), "orderservice") {
		t.Fatal("the plan is not sealed")
	}
	if err := CheckPrograms(plan); err != nil {
		t.Error(err)
	}
}
