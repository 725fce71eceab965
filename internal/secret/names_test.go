package secret

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
)

const secretNames = `password DB_PASSWORD DB_PASSWORDS passwd PASSPHRASE requirepass masterauth SSHPASS MYSQL_PWD db.pwd ADMIN_PASS db-pass
	REDIS_AUTH x.auth secret CLIENT_SECRET token GIT_TOKEN_RO ERLANG_COOKIE credential CREDENTIALS api_key apikey API-KEY accessKey
	secret.key PRIVATEKEY sasl.jaas.config DB_PW HASH_SALT STRIPE_KEY SECRET_KEY_BASE ENCRYPTION_KEY PASSWORD_ADMIN API_KEY_RO
	PW dbPw db.pw encryptionKey encryption-key secretKeyBase SIGNINGKEY DB_PW2 ENCRYPTION_KEY_2 ENCRYPTION_KEYS WIFI_PSK AWS_SECRET_ACCESS_KEY
	DB_PW_PROD DB_PASS_RO DBPW ENCRYPTION_KEY_OLD ENCRYPTION_KEY_V2 ENCRYPTION_KEY_BASE64
	DB_PASSWORD2 PASSWORD1 API_TOKEN2 clientSecret2 API_TOKENS accessTokens`

const plainNames = `ROUTING_KEY routing_key routingKey PARTITION_KEY BINDING_KEY STREAM_KEY QUEUE_KEY IDEMPOTENCY_KEY Idempotency-Key
	DEDUP_KEY MESSAGE_KEY SORT_KEY CACHE_KEY PUBLIC_KEY order_by_key key KEY_PREFIX MONKEY PASSWORD_FILE token-file password_env
	SECRET_NAME TOKEN_TTL TOKEN_TIMEOUT TOKEN_URL auth_timeout PASSWORD_LENGTH CACHE_BYPASS AUTHOR MAX_TOKENS FILE_PAT AUTH_HEADER PASS2`

// forms returns a variable as users and programs write it.
func forms(name, value string) []string {
	inJSON, _ := json.Marshal(map[string]string{name: value})
	return []string{name + "=" + value, name + ": " + value, "tool -v --" + name + " " + value, string(inJSON), "env: {" + name + ": " + value + "}"}
}

func TestEveryUseKnowsEverySecretName(t *testing.T) {
	const value = "zq9-value"
	for name := range strings.FieldsSeq(secretNames) {
		for _, text := range forms(name, value) {
			got := new(Redactor).Text(text)
			if want := strings.Replace(text, value, Hidden, 1); got != want {
				t.Errorf("%s became %s", text, got)
			}
		}
		var f Finder
		f.SearchVariable(name, value)
		if NewHider(f.Known(), "").Quoted(value) != Hidden {
			t.Errorf("a Finder misses %s", name)
		}
		if !MayBeIn("application.env." + name + "=" + value) {
			t.Errorf("MayBeIn misses %s", name)
		}
	}
}

func TestWhatAReplayNeedsIsKept(t *testing.T) {
	variables := [][2]string{{"REQUIRE_AUTH", "true"}, {"API_TOKEN", "${API_TOKEN}"}, {"REQUEST_KEY", "{id}"}, {"TLS_KEY", "certs/a.key"},
		{"MAX_TOKENS", "4096"}, {"MAX_TOKENS", "100000000"}, {"AUTH_HEADER", "X-Api-Key"}, {"LOG_PAT", "*.log.2026a"},
		{"LOOKUP", "http://db/get?key=order-12345&sig=none"}, {"LOOKUP", "http://db/get?key={key}"}}
	for name := range strings.FieldsSeq(plainNames) {
		variables = append(variables, [2]string{name, "created"})
	}
	for _, v := range variables {
		var r Redactor
		r.SearchVariable(v[0], v[1])
		for _, text := range forms(v[0], v[1]) {
			if got := r.Text(text); got != text {
				t.Errorf("%s became %s", text, got)
			}
			if got := string(r.JSON([]byte(text))); got != text {
				t.Errorf("as JSON, %s became %s", text, got)
			}
		}
		var f Finder
		f.SearchVariable(v[0], v[1])
		if found := f.Known(); len(found) > 0 {
			t.Errorf("a Finder takes %s for the secrets %v", v[0], found)
		}
	}
}

func TestAFinderKnowsEveryFormOfConfiguration(t *testing.T) {
	for _, text := range []string{
		"amqp://me:hunter2-value@queue", "amqp://me:hunter2%2Dvalue@queue", "server pass hunter2-value", "passwd: 'hunter2-value'", `pwd = "hunter2-value"`,
		"secret hunter2-value", "token=hunter2-value", "masterauth hunter2-value", "server --auth hunter2-value", "my-cli -h a -a hunter2-value",
		`user_me="hunter2-value"`, "export DB_PW='hunter2-value'",
	} {
		var f Finder
		f.SearchFile(text)
		if NewHider(f.Known(), "").Quoted("hunter2-value") != Hidden || f.ForDigest("").Replace("hunter2-value") != Hidden {
			t.Errorf("the secrets of %s are %v, and for a digest %v", text, f.known, f.stable)
		}
	}
}

func TestAFinderKnowsThePasswordsOfCommands(t *testing.T) {
	var f Finder
	f.SearchCommand([]string{"mysqladmin", "-phunter2", "ping"})
	if got := f.Known(); !slices.Equal(got, []Known{{Before: "-p", Value: "hunter2"}}) {
		t.Errorf("the secrets are %v", got)
	}
}

func TestDigestsLeaveOutWhatTheyAlwaysDid(t *testing.T) {
	var f Finder
	for name, value := range map[string]string{"DB_PW": "a&b c", "IDEMPOTENCY_KEY": "order", "PSK": "newer", "ROUTING_KEY": "created", "DSN": "me:newer2@tcp(db)/"} {
		f.SearchVariable(name, value)
	}
	f.SearchCommand([]string{"mysqladmin", "-pnewer3"})
	if got := f.ForDigest("").Replace("a&b c order newer created newer2 newer3"); got != "REDACTED REDACTED newer created newer2 newer3" {
		t.Errorf("the secrets are %q", got)
	}
}

func TestSettingsThatMayHoldASecret(t *testing.T) {
	for setting, want := range map[string]bool{
		"a=pass": true, "pwd=a": true, "a=my-secret": true, "tokens=a": true, "credential=a": true, "oauth=a": true, "api-key=a": true,
		"a=amqp://me@queue": true, "flags=x -a b": true, "flags=x -u b": true, "flags=x -p b": true,
		"a=" + TokenPrefix + strings.Repeat("A", 26): true, "compose.env={DB_PW: a}": true,
		"acks=all": false, "flags=--max-keys 3": false, "application.env.ROUTING_KEY=created": false,
	} {
		if got := MayBeIn(setting); got != want {
			t.Errorf("MayBeIn(%q) = %v", setting, got)
		}
	}
}

func TestNamesOfSecretFiles(t *testing.T) {
	for name := range strings.FieldsSeq("Secrets.yaml passwd token.json credentials.ini .env.local a.env a.key a.pem a.p12 a.pfx a.jks a.creds") {
		if !IsFileName(name) {
			t.Errorf("%s is not recognised", name)
		}
	}
	for name := range strings.FieldsSeq("config.yaml keys.json environment.toml") {
		if IsFileName(name) {
			t.Errorf("%s counts as a secret", name)
		}
	}
}

func TestAMethodOfAuthenticationIsNoSecret(t *testing.T) {
	for value, want := range map[string]int{"trust": 0, "scram-sha-256": 0, "trust-me-9": 1} {
		var f Finder
		f.SearchCommand([]string{"initdb", "--auth", value})
		if got := min(len(f.Known()), 1); got != want {
			t.Errorf("--auth %s has the secrets %v", value, f.Known())
		}
	}
}

func TestAGeneratedValueNeedsLessOfAMark(t *testing.T) {
	const value = "Zq9made0up"
	for _, setting := range []string{
		"GITHUB_PAT=@", "SLACK_TOKENS=@", "AUTH_HEADER=@", "AUTH_HEADER=Token @", "H=Authorization: Token @",
		"U=https://a.test/c?sv=2020&sig=@", "U=https://a.test/o?X-Amz-Signature=@&b=1", "U=https://a.test/api?key=@",
	} {
		text := strings.Replace(setting, "@", value, 1)
		if got := new(Redactor).Text(text); got != strings.Replace(setting, "@", Hidden, 1) {
			t.Errorf("%s became %s", text, got)
		}
		var f Finder
		name, content, _ := strings.Cut(text, "=")
		f.SearchVariable(name, content)
		if NewHider(f.Known(), "").Quoted(value) != Hidden {
			t.Errorf("a Finder misses %s", text)
		}
	}
}

func TestEachSecretOfAListIsLearned(t *testing.T) {
	var f Finder
	f.SearchVariable("API_TOKENS", "Zq1first9,Zq2second9, Zq3third9")
	if got := NewHider(f.Known(), "").Quoted("Zq2second9 Zq3third9"); got != Hidden+" "+Hidden {
		t.Error(got)
	}
}

func TestOnlyARealPlaceholderKeepsASecretInThePlan(t *testing.T) {
	for word, want := range map[string]string{
		"--password=Zq9{ab}0up":             "--password=__secret_PASSWORD__",
		"db://me:Zq9{ab}0up@{address}/shop": "db://me:__secret_COMMAND_SECRET__@{address}/shop",
		"--token=of-{id}":                   "--token=of-{id}",
		"--token={db.dir}/token":            "--token={db.dir}/token",
	} {
		var f Finder
		f.SearchCommand([]string{"tool", word})
		if got := NewSealer(f.Known(), "").Seal(Place{Field: "command", InList: true}, word); got != want {
			t.Errorf("%s became %s", word, got)
		}
	}
}
