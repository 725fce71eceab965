package redis

import (
	"fmt"
	"strings"
	"testing"

	"pestle/systems"
)

func TestMissingStream(t *testing.T) {
	bulk := func(s string) string { return fmt.Sprintf("$%d\r\n%s\r\n", len(s), s) }
	onlyGroup := func(name string) string { return "*1\r\n*2\r\n" + bulk("name") + bulk(name) }
	for name, c := range map[string]struct {
		role, groups, evidence string
		unknown                bool
	}{
		"the original":                {role: "master", groups: onlyGroup(markerGroup)},
		"no stream":                   {role: "master", groups: "-ERR no such key\r\n", evidence: "stream does not exist"},
		"created again by a consumer": {role: "master", groups: onlyGroup("shared"), evidence: "created again"},
		"still loading":               {role: "master", groups: "-LOADING Redis is loading the dataset in memory\r\n", unknown: true},
		"a replica that is cut off":   {role: "slave\r\nmaster_link_status:down", groups: "-ERR no such key\r\n", unknown: true},
	} {
		address := serve(t, map[string]string{"CLIENT": "+OK\r\n", "INFO": bulk("# Replication\r\nrole:" + c.role + "\r\n"), "XINFO": c.groups})
		evidence, err := System{}.Missing(t.Context(), systems.Node{Endpoints: systems.Endpoints{TCP: address}}, "orders", "")
		if (err != nil) != c.unknown || (evidence == "") != (c.evidence == "") || !strings.Contains(evidence, c.evidence) {
			t.Errorf("%s: evidence %q, error %v; want %q, an error: %t", name, evidence, err, c.evidence, c.unknown)
		}
	}
}
