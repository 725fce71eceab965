package kubernetes

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf8"

	"pestle/internal/testsize"
)

func sample() Campaign {
	return Campaign{
		Name: "123", Image: "pestle:dev", Claim: "no", Dir: "/campaigns/123", Shards: 3, CPUs: 1,
		ShardArgs: []string{"campaign"}, GateArgs: []string{"merge-and-gate"}, Scenarios: []string{"swarm"},
	}
}

// Files and arguments reach the pods unchanged, whatever is in them.
func FuzzText(f *testing.F) {
	for _, text := range []string{
		"name: a\n", "# comment\n\nname: a\n  b: c\n", "name: a", "\ufeffname: a\r\n", "  indented\n", "a\n\n", "a\n---\nkind: Secret\n...\n",
		"$(HOME) $$ {{.Name}} \"'\\\n", "a\u2028b\u0085c\x1b\n", "\xff\xfe\n", "a\tb\n", "é😀\n", "",
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		c := sample()
		c.AddFile("a.yaml", []byte(text))
		if utf8.ValidString(text) {
			c.GateArgs = []string{text}
		}
		var line bytes.Buffer
		if err := c.WriteJSON(&line); err != nil {
			t.Fatal(err)
		}
		var list struct {
			Items []struct {
				Data       map[string]string
				BinaryData map[string][]byte
				Spec       struct {
					Template struct {
						Spec struct{ Containers []struct{ Args []string } }
					}
				}
			}
		}
		if err := json.Unmarshal(line.Bytes(), &list); err != nil || len(list.Items) != 3 {
			t.Fatalf("error %v, %d objects in %s", err, len(list.Items), &line)
		}
		if got := list.Items[0].Data["file-1"] + string(list.Items[0].BinaryData["file-1"]); got != text {
			t.Errorf("the file %q became %q", text, got)
		}
		if got, want := list.Items[2].Spec.Template.Spec.Containers[0].Args[0], strings.ReplaceAll(c.GateArgs[0], "$", "$$"); got != want {
			t.Errorf("the argument is %q, want %q", got, want)
		}
	})
}

func TestPathsInPods(t *testing.T) {
	c := sample()
	for _, p := range [][2]string{
		{"./scenarios/a.yaml", "scenarios/a.yaml"}, {"scenarios/a.yaml", "scenarios/a.yaml"},
		{"../a.yaml", "file-2/a.yaml"}, {"/etc/a.yaml", "file-3/a.yaml"}, {"..a.yaml", "file-4/..a.yaml"},
	} {
		if got := c.AddFile(p[0], nil); got != p[1] {
			t.Errorf("%s is %s in the pods, want %s", p[0], got, p[1])
		}
	}
}

func TestRefusals(t *testing.T) {
	for want, change := range map[string]func(*Campaign){
		"--name":    func(c *Campaign) { c.Name = strings.Repeat("a", MaxName+1) },
		"--image":   func(c *Campaign) { c.Image = "a\nb: c" },
		"--claim":   func(c *Campaign) { c.Claim = "My Claim" },
		"ConfigMap": func(c *Campaign) { c.AddFile("a", make([]byte, MaxFiles+1)) },
		"UTF-8":     func(c *Campaign) { c.Scenarios = []string{"\xff"} },
	} {
		c := sample()
		change(&c)
		var text strings.Builder
		if err := c.WriteYAML(&text); err == nil || !strings.Contains(err.Error(), want) || text.Len() > 0 {
			t.Errorf("error %v and %d bytes of output, want only an error about %s", err, text.Len(), want)
		}
	}
}

func TestSchema(t *testing.T) {
	testsize.Full(t)
	validate, err := exec.LookPath("kubernetes-validate")
	if err != nil {
		t.Fatal("this test needs kubernetes-validate on PATH: pip install kubernetes-validate")
	}
	bare, withFiles := sample(), sample()
	withFiles.AddFile("a.yaml", []byte("name: a\n"))
	withFiles.AddFile("b.yaml", []byte("name: b\r\n"))
	var text bytes.Buffer
	for _, c := range []Campaign{bare, withFiles} {
		text.WriteString("---\n")
		if err := c.WriteYAML(&text); err != nil {
			t.Fatal(err)
		}
	}
	file := filepath.Join(t.TempDir(), "manifest.yaml")
	if err := os.WriteFile(file, text.Bytes(), 0o644); err != nil {
		t.Fatal(err)
	}
	if output, err := exec.Command(validate, "--strict", file).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, output)
	}
}
