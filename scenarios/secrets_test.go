package scenarios

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pestle/internal/rundir"
)

const serviceWithSecrets = `
name: shop
target: {kind: pestle}
application:
  command: [python3, app.py, "{addresses}", --password, "zq1 zq1", --api-key=zq2, "postgres://u:zq3@{host}/orders", zq4-inherited]
  env: {DB_PASSWORD: "zq5'\"", BROKER: "amqp://u:zq6-url@mq", ADMIN_PASS: orders, PIN_TOKEN: "1", ROUTING_KEY: created}
  input: '{"id": "{id}", "account_key": "alice", "api_key": "zq7-input"}'
  effects: {command: [sh, -c, "MYSQL_PWD=zqword mysql -pzq8 -S {data}/db -e 'select id from orders'"]}
workload: {topic: orders}
faults:
  - {kind: command, target: broker-1, run: [redis-cli, -a, zq9, ping], for: 1s}
`

func planWithSecrets(t *testing.T, settings ...string) Plan {
	t.Helper()
	s, err := Parse("shop.yaml", []byte(serviceWithSecrets), settings)
	if err != nil {
		t.Fatal(err)
	}
	plan, err := Expand(s.In(WorldProcess), 1)
	if err != nil {
		t.Fatal(err)
	}
	return plan
}

func TestAStoredPlanHasOnlyTheNamesOfItsSecrets(t *testing.T) {
	t.Setenv("SHOP_TOKEN", "zq4-inherited")
	plan := planWithSecrets(t)
	dir := t.TempDir()
	if err := WritePlan(rundir.Plan(dir), plan); err != nil {
		t.Fatal(err)
	}
	t.Setenv("SHOP_TOKEN", "")
	text, _ := os.ReadFile(rundir.Plan(dir))
	if bytes.Contains(text, []byte("zq")) {
		t.Errorf("the plan has a secret: %s", text)
	}
	for _, kept := range []string{
		`"DB_PASSWORD":"__secret_DB_PASSWORD__"`, `"BROKER":"__secret_BROKER__"`, `"ADMIN_PASS":"__secret_ADMIN_PASS__"`, `"__secret_SHOP_TOKEN__"`,
		`"ROUTING_KEY":"created"`, `"topic":"orders"`, "-S {data}/db -e 'select id from orders'", "alice", "@{host}/orders",
	} {
		if !bytes.Contains(text, []byte(kept)) {
			t.Errorf("the plan lacks %s: %s", kept, text)
		}
	}
	stored, err := ReadPlan(rundir.Plan(dir))
	if err != nil {
		t.Fatal(err)
	}
	if again := stored.Sealed(); again.Hash() != stored.Hash() {
		t.Errorf("sealed again, it is %s", again.Canonical())
	}
	if revealed, err := stored.Revealed(); err != nil || revealed.Hash() != plan.Hash() {
		t.Errorf("revealed, it is %s, %v", revealed.Canonical(), err)
	}
	revealed, _ := stored.Revealed()
	for _, p := range []Plan{stored, revealed} {
		if got := p.Hider().Quoted("zq4-inherited zq6-url zq7-input orders 1"); got != "REDACTED REDACTED REDACTED orders 1" {
			t.Errorf("a replay logs %q", got)
		}
	}
}

func TestASecretThatIsNotStoredComesFromTheEnvironment(t *testing.T) {
	plan := planWithSecrets(t).Sealed()
	delete(plan.Secrets, "DB_PASSWORD")
	t.Setenv("DB_PASSWORD", "")
	if _, err := plan.Revealed(); !errors.Is(err, ErrMissingSecret) || !strings.Contains(err.Error(), "set DB_PASSWORD in") {
		t.Errorf("got %v", err)
	}
	t.Setenv("DB_PASSWORD", "another")
	if revealed, err := plan.Revealed(); err != nil || !bytes.Contains(revealed.Canonical(), []byte(`"DB_PASSWORD":"another"`)) {
		t.Errorf("got %s, %v", revealed.Canonical(), err)
	}
}

func TestTwoSecretsNeverShareAName(t *testing.T) {
	t.Setenv("PASSWORD", "zq0")
	for _, value := range []string{"zq0", "__secret_PASSWORD__"} {
		plan := planWithSecrets(t, "application.env.PASSWORD="+value).Sealed()
		revealed, err := plan.Revealed()
		if text := string(revealed.Canonical()); err != nil || !strings.Contains(text, `"PASSWORD":"zq0"`) || revealed.Secrets["PASSWORD_2"] != "zq1 zq1" {
			t.Errorf("with %s, got %q, %v", value, revealed.Secrets, err)
		}
	}
}

func TestAPlanWithValuesIsReadAsItIs(t *testing.T) {
	plan := planWithSecrets(t)
	path := filepath.Join(t.TempDir(), rundir.PlanName)
	if err := os.WriteFile(path, plan.Canonical(), 0o600); err != nil {
		t.Fatal(err)
	}
	if stored, err := ReadPlan(path); err != nil || stored.Hash() != plan.Hash() {
		t.Errorf("got %s, %v", stored.Canonical(), err)
	}
}

func TestSealedSettingsGiveTheSameSealedPlan(t *testing.T) {
	plain := []string{"workload.topic=orders", "application.env.ROUTING_KEY=paid", "phases={drain: 5s}"}
	if got := SealSettings(plain); !slices.Equal(got, plain) {
		t.Errorf("got %q", got)
	}
	for _, setting := range []string{
		"application.env.DB_PASSWORD=zq0", "application.env={A_TOKEN: zq0}",
		"application.prepare=[tool, --secret, zq0]", "application.env.DB_PASSWORD='zq0: a'",
	} {
		sealed := SealSettings([]string{setting})
		if strings.Contains(sealed[0], "zq0") || planWithSecrets(t, sealed...).Sealed().Hash() != planWithSecrets(t, setting).Sealed().Hash() {
			t.Errorf("%s became %s", setting, sealed[0])
		}
	}
}

func TestTheSecretsOfFilesAreLearned(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		".env": "STRIPE_KEY=zq1-env # live\nMODE=fast\n", "pw": "zq2-file\n", "token": "zq3-file",
		"config.yaml": "api_key: zq4-usual", "shop.toml": `db_pw = "zq5-named"`, "other.yaml": "api_key: zq6-unused",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	plan := planWithSecrets(t, "application.env.MAIL_PASSWORD_FILE=pw", "application.prepare=[tool, --token-file, token, --config=shop.toml]")
	plan.Workload.Application.Dir = dir
	if got := plan.Hider(plan.SecretsOfFiles()...).Quoted("zq1-env zq2-file zq3-file zq4-usual zq5-named zq6-unused fast"); got != strings.Repeat("REDACTED ", 5)+"zq6-unused fast" {
		t.Error(got)
	}
}

func TestSealedSettingsDifferWhereTheSettingsDo(t *testing.T) {
	got := SealSettings([]string{
		"application.env.OPTS=bug=none password=Zq50opts9",
		"application.env.BROKER=amqp://u:zq0@mq",
		"application.env.DB_PASSWORD=Zq51first",
		"application.command=[app, --db-password, Zq52second]",
	})
	want := []string{
		"application.env.OPTS=bug=none password=__secret_PASSWORD__",
		"application.env.BROKER=amqp://u:__secret_BROKER_SECRET__@mq",
		"application.env.DB_PASSWORD=__secret_DB_PASSWORD__",
		"application.command=[app, --db-password, __secret_DB_PASSWORD_2__]",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

func TestAnInheritedValueThatLooksRandomIsSealedOnlyInFreeText(t *testing.T) {
	t.Setenv("STRIPE_SK", "zq0a1b2c3d4")
	sealed := SealSettings([]string{"application.env.PAY=zq0a1b2c3d4", "target.image=shop:zq0a1b2c3d4"})
	if want := []string{"application.env.PAY=__secret_PAY__", "target.image=shop:zq0a1b2c3d4"}; !slices.Equal(sealed, want) {
		t.Errorf("got %q, want %q", sealed, want)
	}
	plan := planWithSecrets(t, "application.prepare=[tool, zq0a1b2c3d4]").Sealed()
	if text := string(plan.Canonical()); !strings.Contains(text, `["tool","__secret_STRIPE_SK__"]`) {
		t.Errorf("the plan is %s", text)
	}
}
