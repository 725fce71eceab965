package compat

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// testedIn is the part of a gate's decision that says what the campaigns tested.
type testedIn struct{ Tested json.RawMessage }

// checkSubject decides on the release's labelled campaign again. The gate must read the stored
// subject whole, and compute the same digest for the service's unchanged file.
func (r *release) checkSubject(t *testing.T) {
	const gate = "gate --policy labelled.yaml labelled/application"
	dir := r.unpack(t, storedPart)
	makeRecent(t, filepath.Join(dir, "labelled", "application"))
	r.run(dir, gate+" --subject another", fail)
	if out, ok := r.runGreenGate(t, dir, gate); ok {
		then := readJSON[testedIn](t, dir, "labelled-decision", "gate.json")
		r.compareJSON(t, "stored subject ", then.Tested, decode[testedIn](t, out.JSON()).Tested)
	}

	if out := r.now.Run(dir, gate+" --json"); namesChange(t, out) {
		r.broken("stored subject app.py", "the gate takes the unchanged file for changed:\n%s", out.Stdout)
	}
	if err := writeFile(filepath.Join(dir, "app.py"), []byte("# another service\n")); err != nil {
		t.Fatal(err)
	}
	if out := r.now.Run(dir, gate+" --json"); !namesChange(t, out) {
		r.broken("stored subject app.py", "the gate misses that the file has changed:\n%s", out.Stdout)
	}
}

// namesChange reports whether a check of the gate's decision names the service's file.
func namesChange(t *testing.T, out Output) bool {
	t.Helper()
	checks := decode[struct{ Results []gateCheck }](t, out.JSON()).Results
	return slices.ContainsFunc(checks, func(c gateCheck) bool { return strings.Contains(c.Text, "app.py") })
}
