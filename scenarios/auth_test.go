package scenarios

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func securedScenario(kind, node, rest string) []byte {
	return []byte("name: staging\ntarget: {kind: " + kind + ", running: [{" + node + "}], " + rest + "}\n")
}

func TestAuthNamesVariablesAndFiles(t *testing.T) {
	source := securedScenario("kafka", `address: "mq:9093"`, "auth: {user: qa, password_env: PW, mechanism: scram-sha-512, tls: true, ca: tls/ca.pem, cert: /etc/qa.pem}")
	s, err := Parse("/team/staging.yaml", source, []string{"target.auth.key=qa.key"})
	if err != nil {
		t.Fatal(err)
	}
	key, _ := filepath.Abs("qa.key")
	if a := s.Target.Auth; !slices.Equal(a.Variables(), []string{"PW"}) || !slices.Equal(a.Files(), []string{"/team/tls/ca.pem", "/etc/qa.pem", key}) {
		t.Errorf("variables %q, files %q", a.Variables(), a.Files())
	}
}

func TestAuthMistakesNameTheKeyAndNotTheSecret(t *testing.T) {
	const at = `address: "mq:1"`
	for _, c := range []struct{ kind, node, rest, set, want string }{
		{"redis", at, "auth: {password: hunter2}", "", "target.auth.password_env"},
		{"redis", at, "", "target.auth.password=hunter2", "target.auth.password_env"},
		{"redis", at + ", token: hunter2", "", "", "target.auth.token_env"},
		{"redis", `address: "redis://qa:hunter2@mq:1"`, "", "", "target.auth.password_env"},
		{"redis", `address: "rediss://mq:1"`, "", "", "target.auth.tls: true"},
		{"redis", at, "tls: true", "", "write target.auth.tls"},
		{"redis", at, "auth: {password_env: hunter2!}", "", "name of an environment variable"},
		{"redis", at, "auth: {key: -----BEGIN hunter2}", "", "not its content"},
		{"redis", at, "auth: {password_env: PW, mechanism: scram-sha-256}", "", "does not apply to redis"},
		{"redis", at, "auth: {tls: false, ca: ca.pem}", "", "need TLS"},
		{"redis", at, "auth: {cert: qa.pem}", "", "needs target.auth.key"},
		{"kafka", at, "auth: {password_env: PW}", "", "needs target.auth.user"},
		{"kafka", at, "auth: {vhost: qa}", "", "no virtual hosts"},
		{"beanstalkd", at, "auth: {user: qa, password_env: PW}", "", "has no login"},
	} {
		_, err := Parse("staging.yaml", securedScenario(c.kind, c.node, c.rest), strings.Fields(c.set))
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
