package stack

import (
	"maps"
	"slices"
	"testing"
)

const withApplication = "application={service: app, effects: {command: [list]}}"

func TestOnlyAnIsolatedApplicationHasAStandIn(t *testing.T) {
	for name, test := range map[string]struct {
		settings []string
		want     bool
	}{
		"an application": {[]string{withApplication}, true},
		"only a broker":  {nil, false},
		"a real network": {[]string{withApplication, "compose.allow=network"}, false},
	} {
		m := rewritten(t, t.TempDir(), `"environment": {}`, test.settings...)
		if got := m.Outside != nil; got != test.want {
			t.Errorf("%s: there is a stand-in: %v", name, got)
		}
	}
}

func TestAProjectsOwnAuthoritiesAreKept(t *testing.T) {
	c, err := isolated(t, t.TempDir(), `"environment": {"A": "b", "REQUESTS_CA_BUNDLE": "/own.pem", "CURL_CA_BUNDLE": "", "AWS_CA_BUNDLE": "near.pem"}`, withApplication)
	if err != nil {
		t.Fatal(err)
	}
	m := c.Rewrite(Site{Name: "copy", Images: map[string]Image{"app": {Env: []string{"SSL_CERT_FILE=/image.pem", "REQUESTS_CA_BUNDLE=/image.pem"}}}})
	environment := m.services[m.first("app").Name].(object)["environment"].(object)
	for name, want := range map[string]string{
		"A": "b", "CURL_CA_BUNDLE": "", "AWS_CA_BUNDLE": "near.pem", "NODE_EXTRA_CA_CERTS": CommonBundle("app"),
		"REQUESTS_CA_BUNDLE": OwnBundle("app", "REQUESTS_CA_BUNDLE"), "SSL_CERT_FILE": OwnBundle("app", "SSL_CERT_FILE"),
	} {
		if environment[name] != want {
			t.Errorf("%s is %v, want %q", name, environment[name], want)
		}
	}
	if got, want := m.Outside.OwnTrust["app"], map[string]string{"REQUESTS_CA_BUNDLE": "/own.pem", "SSL_CERT_FILE": "/image.pem"}; !maps.Equal(got, want) {
		t.Errorf("the files to merge are %v, want %v", got, want)
	}
}

func TestAnAliasIsNoOutsideName(t *testing.T) {
	m := rewritten(t, t.TempDir(), `"networks": {"default": {"aliases": ["app.shop.example"]}}`, withApplication)
	if !slices.Contains(m.Outside.Names, "app.shop.example") {
		t.Errorf("the project's names are %v", m.Outside.Names)
	}
}

func TestTheStandInPlaysTheEnginesMachine(t *testing.T) {
	m := rewritten(t, t.TempDir(), `"extra_hosts": ["host.docker.internal=host-gateway", "my.machine:host-gateway", "other.example=10.1.2.3"],
		"ports": [{"target": 53, "published": "53", "protocol": "udp"}, {"target": 80}]`, withApplication)
	if want := map[uint16]Published{7000: {Process: "broker-1", Address: "pestle-broker-1:6379"}}; !maps.Equal(m.Outside.Published, want) {
		t.Errorf("the published ports are %v", m.Outside.Published)
	}
	if !slices.Contains(m.Outside.MachineNames, "my.machine") {
		t.Errorf("the machine's names are %q", m.Outside.MachineNames)
	}
	if hosts := m.services[m.first("app").Name+PodSuffix].(object)["extra_hosts"].([]any); !slices.Equal(hosts, []any{"other.example=10.1.2.3"}) {
		t.Errorf("the pod keeps the hosts %q", hosts)
	}
}
