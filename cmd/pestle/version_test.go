package main

import (
	"encoding/json"
	"testing"

	"pestle/campaign"
)

func TestVersionForms(t *testing.T) {
	for _, arg := range []string{"version", "--version"} {
		if code, out := executeInProcess(t, arg); code != exitPass || out != campaign.Version()+"\n" {
			t.Errorf("pestle %s: exit code %d, output %q", arg, code, out)
		}
	}
	_, out := executeInProcess(t, "version", "--json")
	var got campaign.Build
	if err := json.Unmarshal([]byte(out), &got); err != nil || got != campaign.ThisBuild() || got.Version == "" {
		t.Errorf("pestle version --json: %q, error %v", out, err)
	}
}
