package doctest

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

// markdown lets a test write code fences as ~~~ inside a raw string.
func markdown(text string) string { return strings.ReplaceAll(text, "~~~", "```") }

func TestScriptFollowsThePage(t *testing.T) {
	for name, c := range map[string]struct {
		page, want string
		fails      bool
	}{
		"blocks share a session":  {page: "~~~sh\nx=1\n~~~\ntext\n~~~sh\necho x is $x\n~~~", want: "x is 1"},
		"a failure stops it":      {page: "text\n~~~sh\nfalse\necho later\n~~~", want: "FAILED at p.md:3: false", fails: true},
		"a failure in a loop":     {page: "~~~sh\nfor i in 1 2; do test $i = 2; done\n~~~", want: "FAILED", fails: true},
		"an expected exit code":   {page: "~~~sh\n(exit 3)   # it's inconclusive: exit 3\necho later\n~~~", want: "later"},
		"an unexpected success":   {page: "~~~sh\ntrue # exit 1\n~~~", want: "exit code 0, want 1", fails: true},
		"a block that is not run": {page: "<!-- not run: slow -->\n~~~sh\nfalse\n~~~\n~~~sh\necho later\n~~~", want: "later"},
		"a file":                  {page: "<!-- file: a/b.yaml -->\n~~~yaml\nit's: $x\n~~~\n~~~sh\ncat a/b.yaml\n~~~", want: "it's: $x"},
		"a setup command":         {page: "<!-- setup: x=2 -->\n\n~~~sh\necho x is $x\n~~~", want: "x is 2"},
		"an indented block":       {page: "1. Step\n   ~~~sh\n   echo indented\n   ~~~", want: "indented"},
		"seed counts":             {page: "~~~sh\necho --seeds 2000 --seeds 2 --seed 1..20 --seed 34\n~~~", want: "--seeds 8 --seeds 2 --seed 1..8 --seed 34"},
		"a server that fails":     {page: "~~~sh\nls /no/such/folder # until Ctrl-C\n~~~", want: "FAILED", fails: true},
	} {
		t.Run(name, func(t *testing.T) {
			page, err := Parse("p.md", markdown(c.page))
			if err != nil {
				t.Fatal(err)
			}
			cmd := exec.Command("bash", "-c", page.Script())
			cmd.Dir = t.TempDir()
			out, err := cmd.CombinedOutput()
			if (err != nil) != c.fails || !strings.Contains(string(out), c.want) || c.fails && strings.Contains(string(out), "later") {
				t.Errorf("error %v and output:\n%s\nwant failure %v and %q", err, out, c.fails, c.want)
			}
		})
	}
}

func TestParseRefusesMistakes(t *testing.T) {
	for page, want := range map[string]string{
		"text\n~~~sh\ntrue":                         "p.md:2: the code block is never closed",
		"<!-- not run: slow -->\ntext\n~~~sh\n~~~":  "p.md:1: the directive must come directly before a code block",
		"<!-- not run: -->\n~~~sh\n~~~":             "needs a value",
		"<!-- file: ../outside -->\n~~~yaml\n~~~":   "not a valid value",
		"<!-- run in: somewhere -->\n~~~sh\nx\n~~~": "not a valid value",
	} {
		if _, err := Parse("p.md", markdown(page)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", page, err, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(markdown("<!-- file: a -->\n~~~yaml\na: 1\n~~~\n  ~~~sh\n  true --seeds 99 # exit 1\n  ~~~\n"))
	f.Fuzz(func(t *testing.T, text string) {
		page, err := Parse("p.md", text)
		if err != nil {
			return
		}
		lines := strings.Split(text, "\n")
		for _, b := range page.Blocks {
			for i, line := range b.Lines {
				if !strings.HasSuffix(lines[b.Line-1+i], line) {
					t.Fatalf("line %d is %q, but the block has %q", b.Line+i, lines[b.Line-1+i], line)
				}
			}
		}
		page.Script()
	})
}

// Commands in the documentation must be in code blocks marked as shell. The tests would not
// execute a block without a language.
func TestStaticCommandsStandInShellBlocks(t *testing.T) {
	pages, err := Pages("../../..")
	if err != nil {
		t.Fatal(err)
	}
	command := regexp.MustCompile(`^(\$ )?((\./)?pestle [a-z]|go (run|build|install|test) |curl |kubectl |docker )`)
	for _, page := range pages {
		for _, b := range page.Blocks {
			if b.Language == "" && len(b.Lines) > 0 && command.MatchString(b.Lines[0]) {
				t.Errorf("%s:%d: a block of commands must have the language sh", page.Path, b.Line)
			}
		}
	}
}
