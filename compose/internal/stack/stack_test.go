package stack

import (
	"archive/tar"
	"bytes"
	"encoding/json"
	"io"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pestle/internal/secret"
	"pestle/internal/testsize"
	"pestle/scenarios"
)

const testScenario = `
name: test
compose: {files: [compose.yaml]}
target: {kind: redis, running: [{service: queue, address: "queue:6379"}]}
`

// isolated returns the copy of a project with a broker, and with a service app that has the given
// keys. DIR in them stands for dir.
func isolated(t *testing.T, dir, keys string, settings ...string) (*Copy, error) {
	t.Helper()
	s, err := scenarios.Parse(filepath.Join(dir, "stack.yaml"), []byte(testScenario), settings)
	if err != nil {
		t.Fatal(err)
	}
	plan, err := scenarios.Expand(s, 1)
	if err != nil {
		t.Fatal(err)
	}
	p, err := Parse(*plan.Compose, []byte(strings.ReplaceAll(`{"name": "shop",
		"networks": {"default": {"name": "real-net", "external": true}},
		"volumes": {"ram": {"driver_opts": {"type": "tmpfs", "o": "size=1m"}}, "data": {"name": "real-data", "external": true, "driver_opts": {"device": "/real"}}},
		"services": {
			"queue": {"image": "queue", "ports": [{"target": 6379, "published": "7000"}], "volumes": [{"type": "volume", "source": "data", "target": "/data"}]},
			"app": {"image": "app", `+keys+`}}}`, "DIR", dir)))
	if err != nil {
		return nil, err
	}
	return p.Isolate(plan)
}

func rewritten(t *testing.T, dir, keys string, settings ...string) *Model {
	t.Helper()
	c, err := isolated(t, dir, keys, settings...)
	if err != nil {
		t.Fatal(err)
	}
	return c.Rewrite(Site{Name: "copy", Labels: map[string]string{"run": "1"}, Program: Mount{Source: "copy-program"}, Run: Mount{Source: "copy-run"}, RunPath: "/volumes/copy-run/_data"})
}

func binds(sourcesAndTargets ...string) string {
	var list []string
	for pair := range slices.Chunk(sourcesAndTargets, 2) {
		list = append(list, `{"type": "bind", "source": "`+pair[0]+`", "target": "`+pair[1]+`"}`)
	}
	return `"volumes": [` + strings.Join(list, ",") + `]`
}

func write(t *testing.T, dir, name, content string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o644); err != nil {
		t.Fatal(err)
	}
}

func TestTheCopyNamesNothingOfTheOriginal(t *testing.T) {
	dir := t.TempDir()
	m := rewritten(t, dir, binds("DIR", "/src")+`, "image": "real-tag", "build": {"context": "DIR"}, "labels": {"real-proxy": "on"},
		"logging": {"driver": "real-collector"}, "external_links": ["real-db"], "a_later_key": "real"`)
	text, _ := json.Marshal(m.document())
	for _, word := range []string{"real-", `"real"`, "/real", dir, "ports"} {
		if bytes.Contains(text, []byte(word)) {
			t.Errorf("the model has %s: %s", word, text)
		}
	}
	for allow, want := range map[string]any{"[]": true, "network": nil} {
		if got := rewritten(t, dir, `"user": "1"`, "compose.allow="+allow).networks()["default"].(object)["internal"]; got != want {
			t.Errorf("with compose.allow %s, internal is %v", allow, got)
		}
	}
}

func TestHazardsNeedPermission(t *testing.T) {
	testsize.Large(t)
	dir, outside := t.TempDir(), t.TempDir()
	if err := os.Symlink(outside, filepath.Join(dir, "link")); err != nil {
		t.Fatal(err)
	}
	for keys, allow := range map[string]string{
		`"privileged": true`:                "app.privileged",
		`"pid": "host"`:                     "app.pid",
		`"network_mode": "host"`:            "app.network_mode",
		`"devices": [{"source": "/dev/x"}]`: "app.devices",
		`"cap_add": ["cap_sys_time"]`:       "app.cap_add",
		`"use_api_socket": true`:            "app.use_api_socket",
		binds("DIR/engine.sock", "/s"):      dir + "/engine.sock",
		binds(outside, "/s"):                outside,
		binds("DIR/link/new", "/s"):         dir + "/link/new",
		`"network_mode": "container:db"`:    "",
		`"volumes_from": ["container:db"]`:  "",
		`"provider": {"type": "cloud"}`:     "",
	} {
		if _, err := isolated(t, dir, keys); err == nil || !strings.Contains(err.Error(), allow) {
			t.Errorf("%s: got %v, want a refusal that names %q", keys, err, allow)
		}
		for _, remedy := range []string{"compose.without=app", "compose.services=queue", "compose.allow=" + allow} {
			if strings.HasSuffix(remedy, "=") {
				continue
			}
			if _, err := isolated(t, dir, keys, remedy); err != nil {
				t.Errorf("%s with %s: %v", keys, remedy, err)
			}
		}
	}
}

func TestBoundFilesAreCopiedWithoutData(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"app.py", "pg/PG_VERSION", ".git/HEAD", "runs/1/plan.json", "runs/1/history/x"} {
		write(t, dir, name, "content")
	}
	for setting, want := range map[string]string{"compose.binds={}": "app.py", "compose.binds={pg: copy}": "PG_VERSION app.py", "compose.max_copy=5": "error"} {
		m := rewritten(t, dir, binds("DIR", "/src", "DIR/pg", "/pg"), setting)
		var archive bytes.Buffer
		var got []string
		if m.WriteUpload(t.Context(), &archive, m.Uploads[0], NativeView, new(int64)) != nil {
			got = []string{"error"}
		}
		files := tar.NewReader(&archive)
		for header, err := files.Next(); err == nil; header, err = files.Next() {
			if content, _ := io.ReadAll(files); string(content) == "content" {
				got = append(got, filepath.Base(header.Name))
			}
		}
		if strings.Join(sortedSet(got), " ") != want {
			t.Errorf("%s: copied %v, want %s", setting, got, want)
		}
	}
}

func TestOnlyAServicesOwnVolumesLosePower(t *testing.T) {
	settings := []string{"compose.allow=power-loss", "faults=[{kind: power-loss, target: queue, for: 1s}]", "compose.data={queue: /tmp/log}"}
	for keys, want := range map[string][]string{`"user": "1"`: {"/data", "/tmp/log"}, `"volumes": [{"type": "volume", "source": "data", "target": "/d"}]`: {"/tmp/log"}} {
		units := rewritten(t, t.TempDir(), keys, settings...).Units
		if got := slices.Sorted(maps.Keys(units[1].Disks)); !slices.Equal(got, want) || len(units[0].Disks) > 0 {
			t.Errorf("%s: the disks are %v and %v, want none and %v", keys, units[0].Disks, got, want)
		}
	}
}

// hiddenIn returns what a run of the project would log for a text.
func hiddenIn(t *testing.T, m *Model, text string) string {
	t.Helper()
	return secret.NewHider(append(m.plan.KnownSecrets(), m.KnownSecrets(t.Context())...), m.ServiceNames()).Quoted(text)
}

func TestSecretsAreFound(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, "server.conf", "# the password below\nrequirepass hidden5\n")
	m := rewritten(t, dir, binds("DIR/server.conf", "/c")+`, "command": ["serve", "--pass", "hidden1"], "environment": {
		"DB_PASSWORD": "hidden$$2", "URL": "amqp://me:hidden%403@queue", "JAAS": "Module required user_me=\"hidden4\";",
		"ROUTING_KEY": "created", "PASSWORD_FILE": "/run/x", "ADMIN_PASS": "queue", "UPSTREAM": "hidden6"}`)
	t.Setenv("API_TOKEN", "hidden6")
	t.Setenv("CI_TOKEN", "unused7") // it must not reach the containers
	const plain = "unused7 created /run/x queue below"
	if got := hiddenIn(t, m, "hidden1 hidden$2 hidden@3 hidden4 hidden5 hidden6 "+plain); got != strings.Repeat("REDACTED ", 6)+plain {
		t.Error(got)
	}
}

func TestSecretsOfComposeEnvAreFound(t *testing.T) {
	m := rewritten(t, t.TempDir(), `"environment": {"DB_PW": "hidden1", "OTHER_NAME": "hidden2"}`,
		"compose.env={DB_PW: hidden1, ENCRYPTION_KEY: hidden2, ROUTING_KEY: created}")
	if got := hiddenIn(t, m, "hidden1 hidden2 created"); got != "REDACTED REDACTED created" {
		t.Errorf("a log would have %q", got)
	}
}

// Stored subjects have this digest. A new rule for secrets must not change it.
func TestTheDigestOfAServiceIsStable(t *testing.T) {
	m := rewritten(t, t.TempDir(), `"command": ["mysqladmin", "-phidden5"],
		"environment": {"DB_PW": "hidden1", "PASSWORD": "hidden2", "PSK": "hidden3", "IDEMPOTENCY_KEY": "hidden4"}`, "compose.env={DB_PW: hidden1}")
	const want = "85c01734d0f72b19b6a1bcf0061c80901125f4511b3bdf28bdeddff03f4b5b48"
	if got := m.Contents(t.Context(), nil).Services["app"]; got != want {
		t.Errorf("the digest is %s", got)
	}
}

func TestContentsFollowCodeAndSettingsButNoSecret(t *testing.T) {
	contents := func(code, mode, password string) Contents {
		dir := t.TempDir()
		write(t, dir, "src/app.py", code)
		return rewritten(t, dir, `"build": {"context": "DIR/src"}, "environment": {"MODE": "`+mode+`", "PASSWORD": "`+password+`"}`).Contents(t.Context(), nil)
	}
	first := contents("a", "a", "hidden1")
	if !reflect.DeepEqual(first, contents("a", "a", "hidden2")) {
		t.Error("a digest depends on a secret or on the directory")
	}
	if reflect.DeepEqual(first, contents("b", "a", "hidden1")) || reflect.DeepEqual(first, contents("a", "b", "hidden1")) {
		t.Error("a change went unnoticed")
	}
}

func TestRoute(t *testing.T) {
	m := rewritten(t, t.TempDir(), `"container_name": "proxy"`)
	for advertised, want := range map[string]string{"queue:7000": "queue:7000", "proxy:1": "proxy:1", "localhost:7000": "queue:6379", "": ""} {
		if got := m.Route("queue", advertised); got != want {
			t.Errorf("%s leads to %s, want %s", advertised, got, want)
		}
	}
}

func TestCommandLine(t *testing.T) {
	for keys, want := range map[string]string{
		`"command": null`: "entry default", `"command": ["own"]`: "entry own", `"entrypoint": ["other"]`: "other", `"entrypoint": [""], "command": ["own"]`: "own",
	} {
		s := rewritten(t, t.TempDir(), keys).Services["app"]
		if got := strings.Join(s.commandLine(Image{Entrypoint: []string{"entry"}, Command: []string{"default"}}), " "); got != want {
			t.Errorf("%s starts %q, want %q", keys, got, want)
		}
	}
}

func TestOverlappingBindsStayShared(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, "shared/out/done", "")
	write(t, dir, "elsewhere/file", "")
	if err := os.Symlink(dir+"/elsewhere", dir+"/shared/link"); err != nil {
		t.Fatal(err)
	}
	web := `}, "web": {"image": "web", ` + binds("DIR/shared", "/shared")
	inShared := "/volumes/copy-" + volumeKey("bind", dir+"/shared") + "/_data"
	for keys, want := range map[string]string{
		binds("DIR/shared/out", "/x") + web:                 inShared + "/out",
		binds("DIR/shared/new", "/x") + web:                 inShared + "/new",
		binds("DIR/shared/out/done", "/x") + web:            inShared + "/out/done",
		binds("DIR/shared/out/done", "/x") + `, "scale": 2`: "/volumes/copy-" + volumeKey("bind", dir+"/shared/out/done") + "/_data/file",
		binds("DIR/shared/out/done", "/x"):                  "",
		binds("DIR/shared", "/x") + web:                     "",
		binds("DIR/shared/link", "/x") + web:                "",
	} {
		m, got := rewritten(t, dir, keys), ""
		if p := m.privateMounts(m.Services["app"], "service-app")[0]; m.seeded[p.holder] != "" {
			got = p.keys.(object)["source"].(string)
		}
		if got != want {
			t.Errorf("%s: it binds %q, want %q", keys, got, want)
		}
	}
}

func TestAVolumeInMemoryStaysThere(t *testing.T) {
	m := rewritten(t, t.TempDir(), `"volumes": [{"type": "volume", "source": "ram", "target": "/x"}]`)
	if got := m.volumes["volume-ram"].(object)["driver_opts"]; !reflect.DeepEqual(got, object{"type": "tmpfs", "device": "tmpfs", "o": "size=1m"}) {
		t.Errorf("its options are %v", got)
	}
}

func TestAnApplicationMustFitItsServices(t *testing.T) {
	for setting, want := range map[string]string{
		"application.instances=1":                           "set application.instances to 2",
		"application.send.http.url=http://localhost:8/{id}": "such as web:80",
		"application.send.http.url=http://web/{id}":         "",
	} {
		c, err := isolated(t, t.TempDir(), `"scale": 2}, "web": {"image": "web", "ports": [{"target": 80, "published": "8"}]`,
			"compose.services=[queue]", "faults=standard", "application={service: app, instances: 2, effects: {service: app, command: [list]}}", setting)
		if err != nil && (want == "" || !strings.Contains(err.Error(), want)) || err == nil && (want != "" || len(c.Selected) != 3) {
			t.Errorf("%s: got the error %v, want %q, or else three services", setting, err, want)
		}
	}
}

func TestSecretsInLessUsualPlaces(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, "src/.env.local", "MODE=fast1\nexport MAIL_API_KEY='hidden4'\n")
	m := rewritten(t, dir, binds("DIR/src", "/src")+`, "environment": {"DB_PW": "hidden2", "GIT_TOKEN_RO": "hidden3", "DSN": "https://hidden0123456789@host/1"}`)
	if got := hiddenIn(t, m, "hidden0123456789 hidden2 hidden3 hidden4 fast1"); got != strings.Repeat("REDACTED ", 4)+"fast1" {
		t.Errorf("a log would have %q", got)
	}
}
