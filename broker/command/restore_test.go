package command

import (
	"encoding/json"
	"strings"
	"testing"

	"pestle/broker/server/datadir"
)

func TestRestoreSaysHowToProtectTheNode(t *testing.T) {
	var summary datadir.BackupSummary
	if err := json.Unmarshal([]byte(`{"access_control": true, "access_rules": [{"kind": "token", "name": "shop", "allow": ["admin:*"]}]}`), &summary); err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	err := (&restoreFlags{data: "d", node: 1}).report("b", summary).print(&out, false, "restored")
	for _, want := range []string{`token "shop" admin:*`, "admits everybody", "--data-path d --access-file"} {
		if err != nil || !strings.Contains(out.String(), want) {
			t.Errorf("the output lacks %q (%v):\n%s", want, err, &out)
		}
	}
}
