package command

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"pestle/broker/server/datadir"
	"pestle/broker/state"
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

func TestRestoreSaysWhenOlderReleasesCannotOpenTheCluster(t *testing.T) {
	for _, test := range []struct {
		backup, flag uint8
		want         string // the line about the new cluster, if any
	}{
		{3, 0, fmt.Sprintf("feature level %d, which older releases cannot open; to keep level 3,", state.MaxLevel)},
		{3, 3, "feature level 3 only if every node also starts with --initial-feature-level 3"},
		{state.MaxLevel, 0, ""},
	} {
		var summary datadir.BackupSummary
		summary.Level = test.backup
		var out strings.Builder
		err := (&restoreFlags{data: "d", node: 1, level: test.flag}).report("b", summary).print(&out, false, "restored")
		_, line, found := strings.Cut(out.String(), "the new cluster has ")
		if err != nil || found != (test.want != "") || !strings.HasPrefix(line, test.want) {
			t.Errorf("a backup at level %d with the flag %d: want %q (%v), got:\n%s", test.backup, test.flag, test.want, err, &out)
		}
	}
}
