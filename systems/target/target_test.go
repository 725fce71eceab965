package target

import (
	"maps"
	"slices"
	"testing"
)

// The description of every kind of system has its required fields, and its defaults are
// valid.
func TestKinds(t *testing.T) {
	for _, k := range Kinds() {
		if k.Name == "" || k.About == "" || len(k.Nodes) == 0 {
			t.Errorf("%+v: want a name, what it is, and sizes", k)
		}
		whole := Target{Kind: k.Name, Nodes: k.Nodes[0]}.Complete()
		if key, why := whole.Contradiction(); key != "" {
			t.Errorf("%s as it comes: %s %s", k.Name, key, why)
		}
		for _, s := range k.Settings {
			wrong := whole
			wrong.Settings = maps.Clone(whole.Settings)
			wrong.Settings[s.Name] = "?"
			if key, _ := wrong.Contradiction(); key != "target.settings."+s.Name {
				t.Errorf("%s with a %s of ?: contradiction about %q", k.Name, s.Name, key)
			}
		}
		wrong := whole
		wrong.Settings = map[string]string{"strange": "1"}
		maps.Copy(wrong.Settings, whole.Settings)
		if key, _ := wrong.Contradiction(); key != "target.settings.strange" {
			t.Errorf("%s with a strange setting: contradiction about %q", k.Name, key)
		}
	}
}

// Every system must declare every capability as either supported or unsupported.
func TestStaticEveryCapabilityIsDeclared(t *testing.T) {
	for _, k := range Kinds() {
		for _, c := range Capabilities() {
			if can, why := slices.Contains(k.Can, c.Name), k.Cannot[c.Name]; can == (why != "") {
				t.Errorf("%s: %s has to be in Can, or in Cannot with a reason, and not in both", k.Name, c.Name)
			}
		}
		if declared := len(k.Can) + len(k.Cannot); declared != len(Capabilities()) {
			t.Errorf("%s declares %d capabilities; there are %d", k.Name, declared, len(Capabilities()))
		}
	}
}

// Lacks, the map of scenario keys that a system or setting rules out, is derived from the
// unsupported capabilities in Cannot.
func TestLacksFollowsTheDeclaration(t *testing.T) {
	k, _ := Find("nats")
	if k.Lacks["workload.defer"] != k.Cannot[Defer] || k.Lacks["features.hang-ups"] == "" || k.Lacks["features.touches"] != "" {
		t.Errorf("nats lacks %v", k.Lacks)
	}
	retention := k.Settings[slices.IndexFunc(k.Settings, func(s Setting) bool { return s.Name == "retention" })]
	if got := slices.Sorted(maps.Keys(retention.Lacks["interest"])); !slices.Equal(got, []string{"features.late-channels", "workload.consume"}) {
		t.Errorf("retention interest lacks %v", got)
	}
}
