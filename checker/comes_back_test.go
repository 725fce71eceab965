package checker

import (
	"testing"

	"pestle/history"
)

// A broker that cannot start under a disk or network fault is judged only after the heal.
func TestAFailedStartUnderAFault(t *testing.T) {
	for name, row := range map[string]struct {
		kind      string
		edits     []string
		available bool
		want      int64
	}{
		"it crashes on a full disk":             {kind: "disk-full", edits: []string{"+ 2000 h crashed broker-1"}},
		"it notices the full disk late":         {kind: "disk-full", edits: []string{"+ 9000 h exited broker-1"}},
		"it gives up in a partition":            {kind: "silence", edits: []string{"+ 2000 h exited broker-1"}},
		"an available target crashes":           {kind: "disk-full", edits: []string{"+ 2000 h crashed broker-1"}, available: true, want: 1},
		"it crashes again after the heal":       {kind: "disk-full", edits: []string{"+ 2000 h crashed broker-1", "+ 3100 h restarted broker-1", "+ 3500 h crashed broker-1"}, want: 1},
		"it exits again after the heal":         {kind: "disk-full", edits: []string{"+ 2000 h exited broker-1", "+ 3100 h restarted broker-1", "+ 3500 h exited broker-1"}, want: 1},
		"an available target notices late":      {kind: "disk-full", edits: []string{"+ 9000 h exited broker-1"}, available: true},
		"an available target exits once healed": {kind: "disk-full", edits: []string{"+ 2000 h exited broker-1", "+ 3100 h restarted broker-1", "+ 3500 h exited broker-1"}, available: true, want: 1},
		"it needs a restart on the healed disk": {kind: "disk-full", edits: []string{"+ 10 h ready broker-1", "+ 9000 h restarted broker-1", "+ 9500 h ready broker-1"}},
		"that restart is too slow":              {kind: "disk-full", edits: []string{"+ 10 h ready broker-1", "+ 9000 h restarted broker-1", "+ 19000 h ready broker-1"}, want: 1},
		"a slow disk earns no restart":          {kind: "disk-slow", edits: []string{"+ 10 h ready broker-1", "+ 9000 h ready broker-1"}, want: 1},
		"it crashes after it became ready":      {kind: "disk-full", edits: []string{"+ 1500 h ready broker-1", "+ 2000 h crashed broker-1"}, want: 1},
	} {
		cfg := testConfig()
		cfg.Available = row.available
		v := verdictOf(t, cfg, script("0 h phase boot").edit(t, append(row.edits,
			"+ 50 h fault "+row.kind+" broker-1 effective 1", "+ 3000 h fault "+row.kind+" broker-1 ended 1",
			"+ 100 h fault kill broker-1 effective 2", "+ 1000 h restarted broker-1", "+ 1004 h fault kill broker-1 ended 2")...).events(t))
		if p := v.property(t, ComesBack); p.Total != row.want {
			t.Errorf("%s: %v", name, p.Violations)
		}
	}
}

// The first start takes 4 s and the recovery bound is 9 s, so a restart may take 17 s.
func TestARestartHasOneBoundInAllProperties(t *testing.T) {
	const restarted script = `
		0 h phase boot
		3900 h ready broker-1
		4000 h phase warm-up
		5000 h fault kill broker-1 effective 1
		6000 h restarted broker-1
		6000 h fault kill broker-1 ended 1`
	for name, c := range map[string]struct {
		edits []string
		want  int64
	}{
		"in time":  {edits: []string{"+ 22000 p1 attempt 1", "+ 22001 p1 fail 1 what=error-code text=LOADING", "+ 22500 h ready broker-1", "+ 30000 h tick"}},
		"too late": {edits: []string{"+ 24000 p1 attempt 1", "+ 24001 p1 fail 1 what=error-code text=LOADING", "+ 26500 h ready broker-1", "+ 30000 h tick"}, want: 1},
	} {
		cfg := testConfig()
		cfg.Exact, cfg.Recovery = false, 9e9
		v := verdictOf(t, cfg, restarted.edit(t, c.edits...).events(t))
		for _, slug := range []string{ComesBack, Refusals} {
			if p := v.property(t, slug); p.Total != c.want {
				t.Errorf("%s: %s has %d violations, want %d: %v", name, slug, p.Total, c.want, p.Violations)
			}
		}
	}
}

func TestDamageExcusesARefusalButNoHang(t *testing.T) {
	const damaged script = `
		0 h ready broker-1
		100 h fault file-damage broker-1 effective 1
		200 h restarted broker-1
		201 h fault file-damage broker-1 ended 1
		120000 h absent broker-1`
	for name, c := range map[string]struct {
		edits []string
		text  string
		want  int64
	}{
		"it hangs":    {want: 1},
		"it exits":    {edits: []string{"+ 300 h exited broker-1"}},
		"it responds": {text: history.AbsentButResponds},
	} {
		events := damaged.edit(t, c.edits...).events(t)
		events[len(events)-1].Text = c.text
		if p := verdictOf(t, testConfig(), events).property(t, ComesBack); p.Total != c.want {
			t.Errorf("%s: %v", name, p.Violations)
		}
	}
}

// The first start takes 4 s and the recovery bound is 9 s, so the restart could have taken until 23 s.
func TestABrokerThatIsReadyAgainMayNotRefuseUntilItsDeadline(t *testing.T) {
	const refused script = `
		0 h phase boot
		3900 h ready broker-1
		4000 h phase warm-up
		5000 h fault kill broker-1 effective 1
		6000 h restarted broker-1
		6000 h fault kill broker-1 ended 1
		6500 h ready broker-1
		22000 p1 attempt 1
		22001 p1 fail 1 what=error-code text=LOADING
		30000 h tick`
	cfg := testConfig()
	cfg.Exact, cfg.Recovery = false, 9e9
	if v := verdictOf(t, cfg, refused.events(t)); v.property(t, Refusals).Total != 1 {
		t.Errorf("want one violation, got\n%s", explain(v))
	}
}
