package secret

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func hides(f *Finder, value string) bool { return NewHider(f.Known(), "").Own(value) == Hidden }

func TestAnInheritedValueThatLooksRandomIsHidden(t *testing.T) {
	for pair, want := range map[string]bool{
		"STRIPE_SK=envZ3r8made0upT5y1w6": true, "LOGIN=x7#Kq!2mZ": true, "AWS_ID=AKIAMADEUPMADE7UPKEY": true, "SEED=/q8Zr+made0up/A1==": true,
		"TENANT=5f0c7a9e-1b2d-4c3e-8f4a-6b7c8d9e0f1a": true,

		"TERM=xterm-256color": false, "ARCH=x86_64-linux-gnu": false, "STAGE=k8s-prod": false, "TITLE=a1b2c3 d4e5f6": false,
		"GITHUB_SHA=3f9a1c2b4d5e6f708192a3b4c5d6e7f8091a2b3c": false, "HOSTNAME=3f9a1c2b4d5e": false, "ROUTING_KEY=a1b2c3d4e5": false,
		"CACHE=/tmp/a1b2c3d4": false, "UPSTREAM=http://a1b2c3d4.test/": false,
	} {
		name, value, _ := strings.Cut(pair, "=")
		t.Setenv(name, value)
		var f Finder
		f.SearchEnvironment()
		if got := hides(&f, value); got != want {
			t.Errorf("%s is hidden: %t", pair, got)
		}
	}
}

func TestTheKeyOfAWebhookIsHidden(t *testing.T) {
	for end, want := range map[string]bool{"q7Xm2made0upTn8Kw3Zs6Hd1F": true, "3f9a1c2b4d5e6f708192a3b4c5d6e7f8": false, "ShopOrdersServiceInternal": false} {
		t.Setenv("ALERTS", "https://chat.test/services/T01/"+end)
		var f Finder
		f.SearchEnvironment()
		if got := hides(&f, end); got != want {
			t.Errorf("%s is hidden: %t", end, got)
		}
	}
}

func TestTheSecretsOfAnOpenedFileAreLearned(t *testing.T) {
	const value = "fileQ7x9made0up"
	for _, c := range []struct {
		name, text string
		isSecret   bool
	}{
		{"config/database.yml", "test:\n  username: shop\n  password: VALUE\n", true},
		{"pay/live.toml", "sk = 'VALUE' # live\n", true},
		{"pay/live.json", "{\n  \"sk\": \"VALUE\",\n  \"mode\": 1\n}\n", true},
		{"shop/settings.py", "token = request.headers\nDATABASES = {'PASSWORD': 'VALUE'}\n", true},
		{"shop/.netrc", "machine db login shop password VALUE\n", true},
		{"keys/db-password", "VALUE\n", true},
		{"pay/live.json", `{"stripe":{"sk":"VALUE"},"n":1}`, true},
		{"pay/live.toml", `db = { sk = "VALUE" }`, true},
		{"pay/live.ini", "sk = VALUE ; live\r\n", true},
		{"pay/live.conf", "stripe_sk VALUE\n", true},
		{"pay/live.yml", "password: >-\n  VALUE\n", true},
		{"pay/live.yml", "accepted:\n  - none\n  - VALUE\n", true},
		{"shop/context.xml", "<db><password>VALUE</password></db>", true},
		{"shop/web.config", `<add key="Stripe" value="VALUE"/>`, true},
		{"shop/config.js", "const sk = 'VALUE';\n", true},
		{"shop/.pgpass", "localhost:5432:shop:shop:VALUE\n", true},
		{"shop/pom.xml", "<version>VALUE</version>", false},
		{"shop/orders.json", strings.Repeat(`{"id":"VALUE"},`, 40), false},
		{"shop/orders.py", "order = 'VALUE'\n", false},
		{"shop/orders.yaml", strings.Repeat("- id: VALUE\n", 40), false},
	} {
		t.Chdir(t.TempDir())
		if err := os.Mkdir(filepath.Dir(c.name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(c.name, []byte(strings.ReplaceAll(c.text, "VALUE", value)), 0o600); err != nil {
			t.Fatal(err)
		}
		var f Finder
		f.SearchUsedFile(c.name)
		if hides(&f, value) != c.isSecret || hides(&f, "request.headers") {
			t.Errorf("%s has the secrets %v", c.name, f.Known())
		}
	}
}

func TestAPasswordArgumentOfAnUnknownProgramIsLearned(t *testing.T) {
	for line, want := range map[string]string{
		"sh start.sh -p flagK4v2made0up": "flagK4v2made0up", "tool -u shop -p hunter2": "hunter2", "tool -pK4v2made0up": "K4v2made0up",
		"ldapsearch -w x7#Kq!2mZ": "x7#Kq!2mZ", "docker run -p 8080:80 shop -k K4v2made0up": "K4v2made0up",

		"tool -p 5432": "", "tool -p db1host:5432": "", "tool -p {port}": "", "tool -p orders": "", "tool -p out/run1a": "", "python3 -P worker2.py": "",
		"mkdir -p build2x": "", "cargo run -p orderService": "", "tool -prefetch100": "",
	} {
		for _, words := range [][]string{strings.Fields(line), {"sh", "-c", line}} {
			var f Finder
			f.SearchCommand(words)
			if known := f.Known(); want == "" && len(known) > 0 || want != "" && !hides(&f, want) {
				t.Errorf("%q has the secrets %v", words, known)
			}
		}
	}
}
