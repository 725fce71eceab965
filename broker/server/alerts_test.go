package server

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"pestle/broker/internal/peer"
)

// An alert on a misspelled metric never fires, and promtool cannot notice that.
func TestStaticAlertRulesUseMetricsThatExist(t *testing.T) {
	t.Parallel()
	rules, err := os.ReadFile("../../deploy/prometheus/alerts.yaml")
	if err != nil {
		t.Fatal(err)
	}
	missing := regexp.MustCompile(`\bpestle_\w+`).FindAllString(string(rules), -1)
	if len(missing) < 15 {
		t.Fatalf("only %d metrics were found in the rules", len(missing))
	}
	nodes := startModes(t, peer.Require, peer.Require, peer.Require)
	for deadline := time.Now().Add(patience); len(missing) > 0; time.Sleep(5 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("no node exports %v", missing)
		}
		for _, n := range nodes {
			// These requests fail until the cluster is ready, and are harmless to repeat.
			n.call(t, "POST", "/topic/create?topic=t", "")
			n.call(t, "POST", "/channel/create?topic=t&channel=c", "")
			n.call(t, "POST", "/channel/policy?topic=t&channel=c", `{"ordered": true}`)
			n.call(t, "POST", "/pub?topic=t&partition=1", "refused")
			_, scrape := n.call(t, "GET", "/metrics", "")
			missing = slices.DeleteFunc(missing, func(name string) bool {
				return strings.Contains(scrape, "\n"+name+" ") || strings.Contains(scrape, "\n"+name+"{")
			})
		}
	}
}

func TestStaticAlertRulesHaveUnitTestsAndRunbooks(t *testing.T) {
	read := func(path string) string {
		data, err := os.ReadFile("../../" + path)
		if err != nil {
			t.Fatal(err)
		}
		return string(data)
	}
	rules, tests, guide := read("deploy/prometheus/alerts.yaml"), read("deploy/prometheus/alerts_test.yaml"), read("docs/broker/runbooks.md")
	for _, m := range regexp.MustCompile(`alert: (\w+)`).FindAllStringSubmatch(rules, -1) {
		if !strings.Contains(tests, "alertname: "+m[1]+"\n") || !strings.Contains(guide, "`"+m[1]+"`") {
			t.Errorf("%s must have a unit test and be listed in runbooks.md", m[1])
		}
	}
	for _, m := range regexp.MustCompile(`runbook: ([^#\s]+)#?(\S*)`).FindAllStringSubmatch(rules, -1) {
		page := strings.NewReplacer(" ", "-", ",", "").Replace(strings.ToLower(read(m[1])))
		if m[2] != "" && !strings.Contains(page, "#-"+m[2]+"\n") {
			t.Errorf("%s has no section %s", m[1], m[2])
		}
	}
}
