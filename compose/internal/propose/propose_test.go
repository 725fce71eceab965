package propose

import (
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"golang.org/x/tools/txtar"
	"mvdan.cc/sh/v3/syntax"
)

// projects returns the directories of testdata/projects.txtar, by name.
func projects(t testing.TB) map[string]fstest.MapFS {
	archive, err := txtar.ParseFile("testdata/projects.txtar")
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]fstest.MapFS{}
	for _, f := range archive.Files {
		project, name, _ := strings.Cut(f.Name, "/")
		if all[project] == nil {
			all[project] = fstest.MapFS{}
		}
		all[project][name] = &fstest.MapFile{Data: f.Data}
	}
	return all
}

func serviceOf(dir fstest.MapFS) (s Service, want []string) {
	s = Service{Name: "app", Env: map[string]string{}, Code: []*Tree{Read(dir, ".")}}
	for line := range strings.Lines(string(dir["want"].Data)) {
		line = strings.TrimSpace(line)
		switch key, value, _ := strings.Cut(line, " "); key {
		case "command":
			s.Startup = value
			s.Worker = strings.Contains(value, "worker")
		case "port":
			s.Ports = append(s.Ports, value)
		case "env":
			name, text, _ := strings.Cut(value, "=")
			s.Env[name] = text
		default:
			want = append(want, line)
		}
	}
	return s, want
}

func TestTheBestProposal(t *testing.T) {
	shorten := strings.NewReplacer(`\"`, `'`, `-H "Content-Type: application/json" `, "")
	for name, dir := range projects(t) {
		t.Run(name, func(t *testing.T) {
			s, want := serviceOf(dir)
			all := For([]Service{s})
			var got []string
			for _, p := range all[:min(1, len(all))] {
				got = strings.Split(shorten.Replace(strings.Join(p.Examples, "\n")), "\n")
			}
			if !slices.Equal(got, want) {
				t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
			}
			if strings.Contains(fmt.Sprint(all), "hunter2") {
				t.Errorf("a proposal has a secret: %v", all)
			}
		})
	}
}

func TestAnAmbiguousHandlerGetsNoBody(t *testing.T) {
	handler := func(field string) *fstest.MapFile {
		return &fstest.MapFile{Data: []byte("func (h *H) Create(w W, r *R) {\n\tr.FormValue(\"" + field + "\")\n}\n")}
	}
	for variable, want := range map[string]string{"usrHandler": "curl -X POST http", "users": "nickname"} {
		routes := &fstest.MapFile{Data: []byte("func main() {\n\tr.Post(\"/users\", " + variable + ".Create)\n}\n")}
		dir := fstest.MapFS{"main.go": routes, "orders.go": handler("order_ref"), "users.go": handler("nickname")}
		got := For([]Service{{Name: "api", Code: []*Tree{Read(dir, ".")}}})[0].Examples[0]
		if !strings.Contains(got, want) {
			t.Errorf("%s.Create: got %s, want %q in it", variable, got, want)
		}
	}
}

func TestTheSearchIsBounded(t *testing.T) {
	dir := fstest.MapFS{"link.py": {Mode: fs.ModeSymlink, Data: []byte("0.py")}, "large.py": {Data: make([]byte, largestFile+1)}}
	if tree := Read(dir, "."); len(tree.files) > 0 {
		t.Errorf("%s was read", tree.files[0].path)
	}
	text := &fstest.MapFile{Data: []byte(strings.Repeat("x", largestFile))}
	for i := range 2 * mostBytes / largestFile {
		dir[fmt.Sprintf("%d.json", i)] = text
		dir[fmt.Sprintf("openapi-%d.json", i)] = text
	}
	tree := Read(dir, ".")
	if !tree.Cut {
		t.Error("the tree does not say that files are missing")
	}
	if size := len(tree.files) * largestFile; size > mostBytes+largestFile {
		t.Errorf("%d bytes were read", size)
	}
}

// FuzzProposals replaces one file of a project. Each example must stay one command, whatever the code says.
func FuzzProposals(f *testing.F) {
	all := projects(f)
	for project, dir := range all {
		for name, file := range dir {
			f.Add(project, name, file.Data)
		}
	}
	f.Fuzz(func(t *testing.T, project, name string, text []byte) {
		if all[project][name] == nil || name == "want" {
			return
		}
		dir := fstest.MapFS{name: {Data: text}}
		for other, file := range all[project] {
			if other != name {
				dir[other] = file
			}
		}
		s, _ := serviceOf(dir)
		for _, p := range For([]Service{s}) {
			for _, example := range p.Examples {
				checkIsOneCommand(t, example)
			}
		}
	})
}

func checkIsOneCommand(t *testing.T, example string) {
	script, err := syntax.NewParser().Parse(strings.NewReader(example), "")
	if err != nil || len(script.Stmts) != 1 {
		t.Fatalf("%s is not one command: %v", example, err)
	}
	syntax.Walk(script, func(node syntax.Node) bool {
		switch node.(type) {
		case *syntax.CmdSubst, *syntax.ParamExp, *syntax.Redirect, *syntax.BinaryCmd:
			t.Errorf("%s has a %T", example, node)
		}
		return true
	})
}
