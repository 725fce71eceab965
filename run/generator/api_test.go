package generator

import (
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// notDrawn lists the parts of the broker's API that the generator leaves out, with the reason. An
// entry is a path, which covers its methods and parameters and the paths below it, or one item as
// the test prints it.
var notDrawn = map[string][]string{
	"it concerns a node or the cluster, not queues": {
		"/ping", "/healthz", "/livez", "/readyz", "/can-stop", "/info", "/whoami", "/config", "/debug", "/metrics", "/access", "/stats/history",
	},
	"the operations of a plan send it, and the checker must know of it": {
		"/cluster/transfer", "/cluster/drain", "/cluster/replace", "/cluster/add", "/cluster/remove", "/cluster/upgrade",
	},
	"it changes no queue, and the tests of backups restore its response": {"/backup"},
	"it is always refused":                    {"/topic/tombstone"},
	"the clusters of a run are open to all":   {"command AUTH"},
	"it changes only the form of the listing": {"/log?format", "/stats?include_idle", "/channel/peek?contains"},
}

// The generator draws every route, query parameter, key of a setting and TCP command that the
// broker's source declares.
func TestStaticEveryPartOfTheAPIIsDrawn(t *testing.T) {
	drawn := map[string]bool{}
	declared := declaredItems(t)
	isMissing := func(item string) bool { return !drawn[item] && !isLeftOut(item) }
	for seed := uint64(0); seed < 150 && slices.ContainsFunc(declared, isMissing); seed++ {
		w := newPlayback(Config{Seed: seed, Kinds: []string{"drawn-1"}, MaxReady: MostReady, MaxRequest: largestRequest, MaxLevel: 3, TrueClocks: true})
		w.run(30 * second)
		for _, r := range w.requests {
			for _, item := range itemsOf(t, r) {
				drawn[item] = true
			}
		}
		for command := range w.commands {
			drawn["command "+command] = true
		}
	}
	for _, item := range declared {
		if isMissing(item) {
			t.Errorf("the generator never sends %q. If that can affect a queue, draw it in operator.go, settings.go, producer.go or inspect.go, "+
				"record it (history/queue) and teach the reference model about it. Otherwise add it to notDrawn in api_test.go, with the reason.", item)
		}
	}
}

func isLeftOut(item string) bool {
	path, _, _ := strings.Cut(item[max(0, strings.Index(item, "/")):], "?")
	return slices.ContainsFunc(slices.Concat(slices.Collect(maps.Values(notDrawn))...), func(entry string) bool {
		return entry == item || entry == path || strings.HasPrefix(path, entry+"/")
	})
}

var jsonKey = regexp.MustCompile(`"(\w+)":`)

// itemsOf returns the parts of the API that a request uses.
func itemsOf(t *testing.T, r Request) []string {
	u, err := url.Parse(r.Target)
	if err != nil {
		t.Fatal(err)
	}
	items := []string{r.Method + " " + u.Path}
	for name := range u.Query() {
		items = append(items, u.Path+"?"+name)
	}
	for _, key := range jsonKey.FindAllSubmatch(r.Body, -1) {
		items = append(items, "key "+string(key[1]))
	}
	return items
}

// declaredItems returns the parts of the API that the broker's source declares. The harness may
// not import that source, so this reads its tables as text.
func declaredItems(t *testing.T) (items []string) {
	scan := func(files, pattern string, use func(match []string)) {
		paths, _ := filepath.Glob("../../broker/" + files)
		for _, path := range slices.DeleteFunc(paths, func(path string) bool { return strings.HasSuffix(path, "_test.go") }) {
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(string(text), -1) {
				use(match)
			}
		}
	}
	scan("server/*.go", `\{"(GET|POST|PUT|DELETE)", "(/[^"]*)"`, func(m []string) { items = append(items, m[1]+" "+m[2]) })
	scan("server/*.go", `\.handle\("(/[^"]+)"`, func(m []string) { items = append(items, "GET "+m[1]) })
	scan("server/*.go", `(/[^" ]*)": +(?:strict|lenient)\("([^"]*)"\)`, func(m []string) {
		for _, name := range strings.Fields(m[2]) {
			items = append(items, m[1]+"?"+name)
		}
	})
	for _, files := range []string{"internal/*/*.go", "client/*.go"} {
		scan(files, `(?:keyvalue\.[A-Z]\w*\(|keyvalue\.Field\{\s*(?:Name|Key): )"(\w+)"|\bName: "(\w+)", Type: `, func(m []string) { items = append(items, "key "+m[1]+m[2]) })
	}
	scan("nsq/command.go", `case "([A-Z_]+)":`, func(m []string) { items = append(items, "command "+m[1]) })
	for _, known := range []string{"POST /channel/seek", "GET /backup", "/pub?deliver_at", "key jitter", "key max_age", "key when_full", "key rate", "command TOUCH"} {
		if !slices.Contains(items, known) {
			t.Errorf("the broker's source seems not to declare %q; adapt the patterns of this test to its tables", known)
		}
	}
	slices.Sort(items)
	return slices.Compact(items)
}
