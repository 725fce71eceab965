package artemis

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pestle/systems"
	"pestle/systems/target"
)

// By default Artemis blocks producers once the host's disk is 90 % full.
func TestPrepareRemovesDiskLimit(t *testing.T) {
	const create = `#!/bin/sh
mkdir -p "$2/etc"
echo '<core><max-disk-usage>90</max-disk-usage><name>broker</name></core>' >"$2/etc/broker.xml"
`
	bin := t.TempDir()
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	t.Setenv("HOME", t.TempDir())
	t.Setenv("PATH", bin+string(os.PathListSeparator)+os.Getenv("PATH"))
	if err := os.WriteFile(filepath.Join(bin, "artemis"), []byte(create), 0o755); err != nil {
		t.Fatal(err)
	}
	site := systems.Site{Dir: t.TempDir(), Nodes: []systems.Node{{Name: "broker-1", Endpoints: systems.Endpoints{TCP: "127.0.0.1:61616"}}}}
	if err := (System{Target: target.Target{Kind: "activemq"}.Complete()}).Prepare(t.Context(), site); err != nil {
		t.Fatal(err)
	}
	got, err := os.ReadFile(filepath.Join(instanceOf(site.Nodes[0], site), "etc/broker.xml"))
	if want := "<core><max-disk-usage>100</max-disk-usage><name>broker</name></core>"; err != nil || strings.TrimSpace(string(got)) != want {
		t.Errorf("broker.xml is %q, error %v; want %q", got, err, want)
	}
}
