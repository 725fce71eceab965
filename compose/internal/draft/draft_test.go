package draft

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"pestle/compose/internal/stack"
	"pestle/internal/testsize"
	"pestle/scenarios"
)

// secret is the password of every example that has one.
const secret = "hunter2"

var projectDir = regexp.MustCompile(`\bDIR\b`)

// example is an entry of testdata/projects.json.
type example struct {
	Name, Broker string
	Services     json.RawMessage // as Compose prints them, with DIR for the project's directory
	Files        map[string]string
	Want, Lacks  []string // parts of the guesses or the scenario
	Refusal      string
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func examples(t testing.TB) (all []example) {
	data, err := os.ReadFile("testdata/projects.json")
	check(t, err)
	check(t, json.Unmarshal(data, &all))
	return all
}

func (e example) draft(t *testing.T, dir string) (*Draft, error) {
	for name, text := range e.Files {
		check(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	p, err := stack.Parse(scenarios.Compose{Dir: dir, Files: []string{"compose.yaml"}}, []byte(`{"name": "my_shop", "services": `+projectDir.ReplaceAllLiteralString(string(e.Services), dir)+"}"))
	if err != nil {
		return nil, err
	}
	return forProject(t.Context(), p, e.Broker)
}

// selfSigned returns a certificate for the name "certified", and its key.
func selfSigned(t *testing.T) []byte {
	public, private, err := ed25519.GenerateKey(nil)
	check(t, err)
	template := &x509.Certificate{DNSNames: []string{"certified"}, IsCA: true, BasicConstraintsValid: true}
	cert, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	check(t, err)
	key, err := x509.MarshalPKCS8PrivateKey(private)
	check(t, err)
	return append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...)
}

// copyFor returns the copy that a scenario starts, after checking several seeds.
func copyFor(t *testing.T, d *Draft, text string, settings ...string) *stack.Copy {
	t.Helper()
	s, err := scenarios.Parse(filepath.Join(d.project.Source.Dir, d.File), []byte(text), settings)
	check(t, err)
	var plan scenarios.Plan
	for seed := range uint64(10) {
		plan, err = scenarios.Expand(s, seed)
		check(t, err)
	}
	p := *d.project
	p.Source = *plan.Compose
	private, err := p.Isolate(plan)
	check(t, err)
	return private
}

func TestProjects(t *testing.T) {
	testsize.Large(t)
	t.Setenv("PESTLE_COMPOSE", os.DevNull) // there are no env files to ask Compose about
	for _, e := range examples(t) {
		t.Run(e.Name, func(t *testing.T) {
			dir := t.TempDir()
			check(t, os.WriteFile(filepath.Join(dir, "tls.pem"), selfSigned(t), 0o600))
			d, err := e.draft(t, dir)
			if e.Refusal != "" {
				if err == nil || !strings.Contains(err.Error(), e.Refusal) {
					t.Fatalf("got %v, want a refusal with %q", err, e.Refusal)
				}
				return
			}
			check(t, err)
			e.compare(t, d)
			if d.Kind == "" {
				return
			}
			private := copyFor(t, d, string(d.Text), "restore=all")
			for _, name := range d.Auth.Variables() {
				t.Setenv(name, "")
				if got, err := private.Credential(t.Context(), name); got != secret {
					t.Errorf("a run finds %q in %s: %v", got, name, err)
				}
			}
		})
	}
}

func (e example) compare(t *testing.T, d *Draft) {
	encoded, err := json.Marshal(d)
	check(t, err)
	output := strings.Join(strings.Fields(d.Guesses()+d.Next([]string{"--compose", "my file.yaml"})+string(d.Text)+string(encoded)), " ")
	for _, part := range e.Want {
		if !strings.Contains(output, part) {
			t.Errorf("the output lacks %q:\n%s", part, d.Guesses()+d.Next(nil))
		}
	}
	for _, part := range append(e.Lacks, secret) {
		if strings.Contains(output, part) {
			t.Errorf("the output has %q:\n%s", part, d.Guesses()+d.Next(nil))
		}
	}
}

func TestAnOverrideJoinsOnlyADefaultFile(t *testing.T) {
	dir := t.TempDir()
	check(t, os.WriteFile(filepath.Join(dir, "compose.override.yaml"), nil, 0o600))
	for files, want := range map[string]string{"compose.yaml": "compose.override.yaml", "test.yaml": "", "compose.yaml test.yaml": "", "other/compose.yaml": ""} {
		if got := overrideOf(scenarios.Compose{Dir: dir, Files: strings.Fields(files)}); got != want {
			t.Errorf("%s: got %q, want %q", files, got, want)
		}
	}
}

func TestAMissingFileNamesTheOneThatExists(t *testing.T) {
	dir := t.TempDir()
	check(t, os.Mkdir(filepath.Join(dir, "shop"), 0o700))
	check(t, os.WriteFile(filepath.Join(dir, "shop", "compose.yml"), nil, 0o600))
	for given, want := range map[string]string{"shop/docker-compose.yml": "shop/compose.yml", "shop": "shop/compose.yml", "other.yaml": "docker-compose.yml"} {
		_, err := New(t.Context(), scenarios.Compose{Dir: dir, Files: []string{given}}, "")
		if err == nil || !strings.Contains(err.Error(), "such as "+want+",") {
			t.Errorf("%s: got %v, want an error that names %s", given, err, want)
		}
	}
}

// FuzzProject changes an example's command lines and variables, and the text of its files.
func FuzzProject(f *testing.F) {
	all := examples(f)
	for i, e := range all {
		f.Add(uint(i), []byte(e.Services), "")
		for _, text := range e.Files {
			f.Add(uint(i), []byte(e.Services), text)
		}
	}
	f.Fuzz(func(t *testing.T, i uint, services []byte, text string) {
		e := example{Services: services, Files: map[string]string{}}
		for name, original := range all[i%uint(len(all))].Files {
			e.Files[name] = original + "\n" + text
		}
		if d, err := e.draft(t, t.TempDir()); err == nil && len(d.Starts) < len(d.Brokers) {
			t.Errorf("not every broker starts:\n%s", d.Guesses())
		}
	})
}
