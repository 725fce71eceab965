package stack

import (
	"fmt"
	"testing"
)

func TestOnlyNamedVolumesAndBindsOutlastAContainer(t *testing.T) {
	const named = `"volumes": [{"type": "volume", "source": "data", "target": "/var/lib"}]`
	for name, c := range map[string]struct {
		keys, data string
		ofImage    []string
		want       string // the number of volumes, and whether /var/lib/mq/file lasts
	}{
		"a named volume":                       {keys: named, want: "1 true"},
		"a bound directory":                    {keys: binds("DIR/mq", "/var/lib/mq"), want: "1 true"},
		"no volume":                            {keys: `"tty": false`, want: "0 false"},
		"an anonymous volume":                  {keys: `"volumes": [{"type": "volume", "target": "/var/lib/mq"}]`, want: "1 false"},
		"the image's volume in a named one":    {keys: named, ofImage: []string{"/var/lib/mq"}, want: "2 false"},
		"compose.data on no volume":            {keys: `"tty": false`, data: "/var/lib/mq", want: "1 false"},
		"compose.data in a named volume":       {keys: named, data: "/var/lib/mq", want: "2 true"},
		"compose.data that the image declares": {keys: named, data: "/var/lib/mq", ofImage: []string{"/var/lib/mq"}, want: "2 false"},
		"compose.data in a tmpfs":              {keys: `"tmpfs": ["/var/lib"]`, data: "/var/lib/mq", want: "0 false"},
	} {
		project, err := isolated(t, t.TempDir(), c.keys)
		if err != nil {
			t.Fatal(err)
		}
		project.Source.Data = map[string]string{"app": c.data}
		m := project.Rewrite(Site{Name: "copy", Images: map[string]Image{"app": {Volumes: c.ofImage}}})
		storage := m.storageOf(m.Services["app"], "service-app")
		if got := fmt.Sprint(len(storage.Volumes), storage.Holder("/var/lib/mq/file").Lasts); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}
