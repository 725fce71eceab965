package main

import (
	"os"
	"strings"
	"testing"

	"pestle/campaign"
	"pestle/scenarios"
)

func writeConfig(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

func planOfConfig(t *testing.T, file string, settings ...string) scenarios.Plan {
	t.Helper()
	s, err := scenarios.Load(file, settings)
	if err != nil {
		t.Fatal(err)
	}
	plan, err := scenarios.Expand(s, 1)
	if err != nil {
		t.Fatal(err)
	}
	return plan
}

func TestInitWritesAScenarioForAConfigurationFile(t *testing.T) {
	for _, c := range []struct{ kind, file, text, says string }{
		{"redis", "my cache", "requirepass hunter2\nappendonly yes", "logins and certificates: requirepass"},
		{"kafka", "server.properties", "ssl.key.password=hunter2\ndefault.replication.factor=3", "3 nodes, because the file has default.replication.factor=3"},
		{"redis", "redis.conf", "# hunter2", "has no setting"},
		{"nats", "nats-server.conf", "authorization { token: hunter2 }", "does not turn JetStream on"},
		{"rabbitmq", "rabbitmq.conf", "default_pass = hunter2", "1 node, because"},
	} {
		t.Chdir(t.TempDir())
		writeConfig(t, c.file, c.text)
		code, out := executeLine(t, "init", c.file)
		if code != 0 || !strings.Contains(out, c.says) {
			t.Fatalf("%s: exit code %d, want 0 and %q in:\n%s", c.file, code, c.says, out)
		}
		for _, settings := range [][]string{nil, {"target.image=" + c.kind}} {
			plan := planOfConfig(t, c.kind+"-config.yaml", settings...)
			if text := out + string(plan.Canonical()); strings.Contains(text, "hunter2") || plan.Target.Kind != c.kind || !plan.Target.ConfiguredByOwner() {
				t.Errorf("%s has its password, or is not the owner's %s:\n%s", c.file, c.kind, text)
			}
		}
	}
}

func TestAStoredPlanKeepsTheConfigurationAndNoSecret(t *testing.T) {
	t.Chdir(t.TempDir())
	const config = "appendfsync everysec\nsome-module-url redis://app:hunter2@db\n"
	writeConfig(t, "redis.conf", config)
	executeLine(t, "init", "redis.conf")
	first := planOfConfig(t, "redis-config.yaml")
	if err := scenarios.WritePlan("plan.json", first); err != nil {
		t.Fatal(err)
	}
	if text, _ := os.ReadFile("plan.json"); strings.Contains(string(text), "hunter2") {
		t.Errorf("plan.json has the password: %s", text)
	}
	writeConfig(t, "redis.conf", "appendfsync always\n")
	stored, err := scenarios.ReadPlan("plan.json")
	if err == nil {
		stored, err = stored.Revealed()
	}
	if err != nil || stored.Target.Config.Files["redis.conf"] != config {
		t.Errorf("the stored plan has %+v: %v", stored.Target.Config, err)
	}
	second := planOfConfig(t, "redis-config.yaml")
	if first.Hash() == second.Hash() || campaign.ConfigDigest(first.Target.Config) == campaign.ConfigDigest(second.Target.Config) {
		t.Error("a changed setting has the same plan hash or digest")
	}
}

func TestAConfigurationFileIsRefusedWhereItWouldNotCountOrNotBeConfined(t *testing.T) {
	t.Chdir(t.TempDir())
	writeConfig(t, "redis.conf", "appendonly yes")
	executeLine(t, "init", "redis.conf")
	for want, args := range map[string]string{
		"could reach the hosts that the file names; set target.image": "--world docker",
		"cannot have network with target.config":                      "--set target.image=redis --set compose.allow=network",
		"set it in redis.conf or in target.flags":                     "--set target.settings.appendfsync=always",
		"absent.conf does not exist":                                  "--set target.config=absent.conf",
		"does not apply to nsq":                                       "--set target.kind=nsq",
	} {
		code, out := executeLine(t, append([]string{"run", "redis-config.yaml"}, strings.Fields(args)...)...)
		if code != exitUsage || !strings.Contains(out, want) {
			t.Errorf("%s: exit code %d, want %d and %q in:\n%s", args, code, exitUsage, want, out)
		}
	}
}
