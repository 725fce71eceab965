package server

import (
	"bytes"
	flags "flag"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var update = flags.Bool("update", false, "rewrite the generated parts of the manual")

const (
	httpPage    = "../../docs/broker/protocol.md"
	metricsPage = "../../docs/reference/metrics.md"
)

func TestStaticHTTPPageListsEveryRoute(t *testing.T) {
	page, err := os.ReadFile(httpPage)
	if err != nil {
		t.Fatal(err)
	}
	source, err := os.ReadFile("http.go")
	if err != nil {
		t.Fatal(err)
	}
	routes := regexp.MustCompile(`\{"(?:GET|POST)", "(/[^"]+)"`).FindAllSubmatch(source, -1)
	if len(routes) < 20 {
		t.Fatalf("only %d routes were found in http.go", len(routes))
	}
	for _, route := range routes {
		if !bytes.Contains(page, fmt.Appendf(nil, "%s`", route[1])) {
			t.Errorf("%s does not mention %s", httpPage, route[1])
		}
	}
}

// TestGeneratedMetricsTable compares the table of metrics in the documentation with
// scrapes of a cluster. Some metrics exist only on a leader, so it scrapes every node.
func TestGeneratedMetricsTable(t *testing.T) {
	t.Parallel()
	nodes := spawnThree(t)
	rows := map[string]string{}
	for _, n := range nodes {
		// A node responds after it has applied the change, so its scrape then has the channel.
		for _, path := range []string{"topic/create?topic=t&partitions=2", "pub?topic=t", "channel/create?topic=t&channel=c", "channel/policy?topic=t&channel=c"} {
			if status, body := n.ask("POST", path, `{"ordered": true}`); status != 200 {
				t.Fatalf("%s: %d %s", path, status, body)
			}
		}
		if status, body := n.ask("POST", "channel/policy?topic=t&channel=c", "{}"); status != 200 {
			t.Fatalf("policy: %d %s", status, body)
		}
		// These give the metrics of refusals and removals a series.
		for _, path := range []string{"pub?topic=t&partition=2", "channel/empty?topic=t&channel=c", "topic/pause?topic=t", "pub?topic=t", "topic/empty?topic=t", "topic/unpause?topic=t"} {
			n.ask("POST", path, "x")
		}
		_, scrape := n.ask("GET", "metrics", "")
		maps.Copy(rows, metricRows(scrape))
	}
	table := "\n| metric | type | labels | meaning |\n|---|---|---|---|\n"
	for _, name := range slices.Sorted(maps.Keys(rows)) {
		table += rows[name]
	}

	const marker = "<!-- Generated from here on: .ci/run fix -->\n"
	page, err := os.ReadFile(metricsPage)
	if err != nil {
		t.Fatal(err)
	}
	text, old, found := strings.Cut(string(page), marker)
	switch {
	case !found:
		t.Fatalf("%s lacks the line %s", metricsPage, marker)
	case *update:
		if err := os.WriteFile(metricsPage, []byte(text+marker+table), 0o644); err != nil {
			t.Fatal(err)
		}
	case old != table:
		t.Errorf("%s is out of date; run .ci/run fix. The table should be:\n%s", metricsPage, table)
	}
}

// metricRows returns a Markdown table row for each of Pestle's metrics in a scrape, by name.
func metricRows(scrape string) map[string]string {
	family := regexp.MustCompile(`# HELP (pestle_\w+) (.*)\n# TYPE \w+ (\w+)\n(.*)`)
	label := regexp.MustCompile(`(\w+)="`)
	rows := map[string]string{}
	for _, m := range family.FindAllStringSubmatch(scrape, -1) {
		name, help, kind, firstSample := m[1], m[2], m[3], m[4]
		var labels []string
		for _, l := range label.FindAllStringSubmatch(firstSample, -1) {
			if l[1] != "le" { // the upper bound of a histogram bucket
				labels = append(labels, "`"+l[1]+"`")
			}
		}
		rows[name] = fmt.Sprintf("| `%s` | %s | %s | %s |\n", name, kind, strings.Join(labels, ", "), help)
	}
	return rows
}
