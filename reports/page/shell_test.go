package page_test

import (
	"net/url"
	"os/exec"
	"strings"
	"testing"

	"pestle/reports/page"
)

func FuzzAShellReadsAQuotedArgumentBack(f *testing.F) {
	for _, arg := range []string{
		"", "plain", "a  b", "it's", `"$HOME" $(echo hi) ` + "`x`", `a\|b*?#~!`, "=x", "é 日本",
		"two\nlines", "-n\t100%s \\c'!1\x011", "ends\n\n", "\n", "\xff\u202e\u00a0",
	} {
		f.Add(arg)
	}
	f.Fuzz(func(t *testing.T, arg string) {
		if strings.Contains(arg, "\x00") {
			t.Skip("an argument cannot hold a NUL byte")
		}
		quoted := page.Quoted(arg)
		if page.Printable(quoted) != quoted {
			t.Errorf("%q is changed when it is printed", quoted)
		}
		for _, shell := range []string{"sh", "bash"} {
			if _, err := exec.LookPath(shell); err != nil {
				continue
			}
			got, err := exec.CommandContext(t.Context(), shell, "-c", "printf '<%s>' "+quoted).Output()
			if err != nil || string(got) != "<"+arg+">" {
				t.Errorf("%s reads %s as %q (%v), want %q", shell, quoted, got, err, arg)
			}
		}
	})
}

func TestAPathWithALeadingDashIsNotAFlag(t *testing.T) {
	if got := page.ReplayCommand("-x y"); got != "pestle replay './-x y'" {
		t.Errorf("got %s", got)
	}
}

func TestALinkLeadsToItsFile(t *testing.T) {
	for _, path := range []string{"a/b.html", "c #?%41 \\\n/report.html", "mailto:x/y", "../up"} {
		u, err := url.Parse(page.Link(path))
		if err != nil || u.Path != path || u.Scheme != "" {
			t.Errorf("the link to %q is %q (%v)", path, page.Link(path), err)
		}
	}
}

func TestMarkdownCells(t *testing.T) {
	for text, want := range map[string]string{
		"":               "",
		"a '<b> [c] @d'": "`a '<b> [c] @d'`",
		"a '`b`` | c'":   "```a '`b`` \\| c'```",
		"`a`":            "`` `a` ``",
	} {
		if got := page.MarkdownCodeCell(text); got != want {
			t.Errorf("the code span of %q is %q, want %q", text, got, want)
		}
	}
	if got, want := page.MarkdownCell("_a_ max_age *b* `c` \\| &lt; <i>"), "\\_a_ max_age \\*b\\* \\`c\\` \\\\\\| &amp;lt; &lt;i>"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
