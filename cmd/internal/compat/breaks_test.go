package compat

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// breaks lists what the latest release's manual shows and no longer works. key names a difference, or
// several if it ends with *. step is a part of its upgrade step in the changelog. A release empties the list.
var breaks = []struct{ key, step string }{
	{"flag pestle broker --tcp-address default", "listen on 127.0.0.1"},
	{"flag pestle broker --http-address default", "listen on 127.0.0.1"},
	{"flag pestle broker --https-address default", "listen on 127.0.0.1"},
	{"flag pestle lookupd --tcp-address default", "listen on 127.0.0.1"},
	{"flag pestle lookupd --http-address default", "listen on 127.0.0.1"},
	{"flag pestle to-file --output-dir default", "`pestle to-file` writes to the current directory"},
	{"flag pestle topic retention --keep-unfinished default", "`keep_unfinished` is true by default"},
	{"plan inputs/minimal.yaml", "without `faults` has `faults: hazards`"},
	{"plan scenarios/usual.yaml", "without `faults` has `faults: hazards`"},
	{"scenario-key .control*", "write `baseline` for `control`"},
	{"scenario-key .target.address*", "For `target.address` and `target.http`, write `target.running"},
	{"scenario-key .target.http*", "For `target.address` and `target.http`, write `target.running"},
	{"field plan.json .target.address", "For `target.address` and `target.http`, write `target.running"},
	{"field plan.json .target.http", "For `target.address` and `target.http`, write `target.running"},
	{"flag pestle pack --control *", "`pestle pack --baseline` for `--control`"},
	{"flag pestle cluster can-stop --member-http *", "The flag `--member-http` of `pestle cluster can-stop`"},
	{"exit pestle gate --policy gate.yaml *", "A policy without `hazards` requires all"},
	{"json gate.sarif .runs[].results[].partialFingerprints.primaryLocationLineHash", "no longer by `primaryLocationLineHash`"},
	{"python pestle.Client.channel type", "its Python library needs Python 3.15"},
	{"json campaign.json .scenarios[].hazards[].limit", "A hazard has a `limit` only if"},
	{"json gate.json .hazards[].hazards[].limit", "A hazard has a `limit` only if"},
	{"json pestle campaign .scenarios[].hazards[].limit", "A hazard has a `limit` only if"},
	{"json pestle check .hazards[].limit", "A hazard has a `limit` only if"},
	{"json pestle gate .hazards[].hazards[].limit", "A hazard has a `limit` only if"},
	{"json pestle merge .scenarios[].hazards[].limit", "A hazard has a `limit` only if"},
	{"json pestle replay .hazards[].limit", "A hazard has a `limit` only if"},
	{"json pestle run .hazards[].limit", "A hazard has a `limit` only if"},
	{"json results.ndjson .hazards[].limit", "A hazard has a `limit` only if"},
	{"json verdict.json .hazards[].limit", "A hazard has a `limit` only if"},
	{"field verdict.json .properties.exposure", "no longer have `exposure`"},
	{"json verdict.json .properties[].exposure*", "no longer have `exposure`"},
	{"json pestle run .properties[].exposure*", "no longer have `exposure`"},
	{"json pestle check .properties[].exposure*", "no longer have `exposure`"},
	{"json pestle replay .properties[].exposure*", "no longer have `exposure`"},
	{"json sdk.jsonl .antithesis_assert.details.exposure*", "no longer have `exposure`"},
}

func TestStaticEveryBreakHasAnUpgradeStep(t *testing.T) {
	changelog := string(must(os.ReadFile(filepath.Join(source, "CHANGELOG.md")))(t))
	_, steps, _ := strings.Cut(changelog, "### Action needed\n")
	steps, _, _ = strings.Cut(steps, "\n## ")
	for _, b := range breaks {
		if b.step == "" || !strings.Contains(steps, b.step) {
			t.Errorf("%q: the changelog's first \"Action needed\" lacks %q", b.key, b.step)
		}
	}
}
