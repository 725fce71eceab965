package main

import (
	"strings"
	"testing"

	"pestle/compose"
)

func TestDoctorEndsWithAMissingCompose(t *testing.T) {
	var out strings.Builder
	printDiagnosis(&out, compose.Diagnosis{NoCompose: "install Compose"}, nil)
	if !strings.HasSuffix(out.String(), "cannot run: install Compose.\n") {
		t.Errorf("the output is:\n%s", &out)
	}
}
