package secret

import (
	"encoding/json"
	"strings"
	"testing"
)

var secretTexts = []string{
	"password=hunter2 next", `PASSWORD: "hunter2 two"`, "DB_PASSWORD='hunter2 two'", "default_pass = hunter2", "ssl.key.password=hunter2",
	"server --password hunter2 -v", "server --pass=hunter2", "server --auth hunter2", "requirepass hunter2", "flags: [--requirepass, hunter2]",
	"nats://user:hunter2@host:4222", "Authorization: Bearer hunter2", "Authorization: Basic hunter2", `{"api_key": "hunter2"}`,
	`msg="config {\"token\":\"hunter2\"}"`, "-----BEGIN EC PRIVATE KEY-----\nhunter2\n-----END EC PRIVATE KEY-----", "-----BEGIN PRIVATE KEY-----\nhunter2",
	"postgres://user:two@hunter2@host/db", "nats://hunter2@host", "sentry://hunter2hunter2@host/1", "db://host?password=hunter2&a=b", "Server=db;Pwd=hunter2;",
	`PlainLoginModule required user_me="hunter2";`, "masterauth hunter2",
}

func TestSecretsAreRedactedInEveryForm(t *testing.T) {
	var r Redactor
	for _, text := range secretTexts {
		encoded, _ := json.Marshal(map[string]string{"text": text})
		inJSON := r.JSONLines(encoded)
		inPage := r.HTML([]byte("<p>" + strings.NewReplacer(`"`, "&#34;", "'", "&#39;").Replace(text) + "</p>"))
		for _, got := range []string{r.Text(text), string(inJSON), string(inPage)} {
			if strings.Contains(got, "hunter2") || strings.Contains(got, "two") {
				t.Errorf("%q became %q", text, got)
			}
		}
		if !json.Valid(inJSON) {
			t.Errorf("%q became invalid JSON: %s", text, inJSON)
		}
	}
}

func TestOrdinaryTextIsKept(t *testing.T) {
	var r Redactor
	for _, text := range []string{"--token-file /etc/t", "auth_timeout=3", "create tokens with pestle token create", "status: pass", `{"pass":3,"key":"a"}`, "http://host:80/a@b"} {
		if got := r.Text(text); got != text {
			t.Errorf("%q became %q", text, got)
		}
	}
	const page = "<style>a{token: x}</style><script>let token = 1</script>"
	if got := string(r.HTML([]byte(page))); got != page {
		t.Errorf("the style and script became %q", got)
	}
}

func TestSecretsOfThePlanAreRedactedWithoutTheirKeys(t *testing.T) {
	var r Redactor
	r.SearchCommand([]string{"--pass", "first-one", "--x-token=second-one"})
	r.SearchVariable("API_KEY", "third-one")
	r.SearchText("a://u:fourth-one@h")
	if got := r.Text("saw first-one second-one third-one fourth-one"); strings.Contains(got, "-one") {
		t.Errorf("got %q", got)
	}
}

func TestALearnedSecretIsRedactedInEverySpelling(t *testing.T) {
	var r Redactor
	r.SearchVariable("DB_PW", `zq9 it's "zq8" & zq7`)
	r.SearchVariable("SIGNING_KEY", "zq6-first\nzq5-second\n")
	r.SearchVariable("DSN", "me:zq4-mysql@tcp(db:3306)/shop")
	r.SearchVariable("PASS", "zq3")
	for _, text := range []string{
		`DB_PW: zq9 it's "zq8" & zq7`, `DB_PW: 'zq9 it''s "zq8" & zq7'`, "DB_PW: >-\n  zq9 it's\n  \"zq8\" & zq7\n", `saw "zq9 it's \"zq8\" \u0026 zq7"`,
		`--set 'DB_PW=zq9 it'\''s "zq8" & zq7'`, "GET /?x=zq9+it%27s+%22zq8%22+%26+zq7", "saw zq5-second", "saw zq4-mysql", "PASS: zq3",
	} {
		if got := r.Text(text); strings.Contains(got, "zq") {
			t.Errorf("%q became %q", text, got)
		}
	}
	if got := r.HTML([]byte(`<td title="saw zq6-first">`)); string(got) != `<td title="saw REDACTED">` {
		t.Errorf("a tooltip became %s", got)
	}
}

func TestASecretIsRedactedIfItsLineWasCut(t *testing.T) {
	var r Redactor
	r.SearchVariable("SECRET_KEY_BASE", "0123456789abcdef")
	long := strings.Repeat("x ", minCutLine)
	for text, want := range map[string]string{
		long + "0123456789\nnext": long + "REDACTED\nnext",
		long + "0123456…":         long + "REDACTED…",
		"message 0123456":         "message 0123456",
	} {
		if got := r.Text(text); got != want {
			t.Errorf("%q became %q", text, got)
		}
	}
}

func TestAPublicWordIsRedactedOnlyWhereItIsASecret(t *testing.T) {
	r := Redactor{Public: []string{"orders"}}
	plan := []byte(`{"topic":"orders","env":{"DB_PW":"orders"}}`)
	r.SearchVariable("DB_PW", "orders")
	if got := string(r.JSON(plan)); got != `{"topic":"orders","env":{"DB_PW":"REDACTED"}}` {
		t.Errorf("got %s", got)
	}
}

func FuzzRedact(f *testing.F) {
	for _, text := range secretTexts {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var r Redactor
		if got := r.JSON([]byte(text)); json.Valid([]byte(text)) && !json.Valid(got) {
			t.Errorf("%q became invalid JSON: %q", text, got)
		}
		if got := r.HTML([]byte(r.Text(text))); len(got) > 30*len(text)+100 {
			t.Errorf("%d bytes became %d", len(text), len(got))
		}
	})
}

func TestASecretWithAwkwardCharactersIsRedactedWhole(t *testing.T) {
	for _, c := range []struct{ name, value, printed string }{
		{"APP_SECRET_KEY", "zq1.secret.key", "saw zq1.secret.key"},
		{"BROKER", "amqp://u:zq1a/zq1b@mq:5672/", "dial amqp://u:zq1a/zq1b@mq:5672/"},
		{"DATABASE", "Host=db;Password=zq1a zq1b;", "open Host=db;Password=zq1a zq1b;"},
		{"JAVA_OPTS", "-Xmx1g -Ddb.password=zq1a&zq1b", "java -Xmx1g -Ddb.password=zq1a&zq1b"},
		{"DB_PW", `zq1'zq2"zq3\zq4`, `saw 'zq1\'zq2"zq3\\zq4'`},
		{"DB_PW", "zq1äzq2/zq3", `saw "zq1\u00e4zq2/zq3"`},
		{"DB_PW", "zq1äzq2/zq3", `saw "zq1\u00e4zq2\/zq3"`},
	} {
		var r Redactor
		r.SearchVariable(c.name, c.value)
		if got := r.Text(c.printed); strings.Contains(got, "zq") {
			t.Errorf("%q became %q", c.printed, got)
		}
	}
}
