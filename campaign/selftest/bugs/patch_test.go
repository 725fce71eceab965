package bugs

import (
	"strings"
	"testing"

	"github.com/bluekeyes/go-gitdiff/gitdiff"
)

func TestHunksIgnoreCommentsAndAlignment(t *testing.T) {
	parts, _, err := gitdiff.Parse(strings.NewReader(`--- a/x.go
+++ b/x.go
@@ -1,3 +1,3 @@
 // An old comment.
 a := "x // y"
-sync(a) // an old remark
+skip(a)
`))
	if err != nil {
		t.Fatal(err)
	}
	const patched = "// An old comment.\na := \"x // y\"\nskip(a)\n"
	for source, want := range map[string]string{
		"a := \"x // y\"\nsync(a)\n": patched,
		"before()\na   := \"x // y\" // new\n\n// A new comment.\nsync(a) // reworded\nafter()\n": "before()\n" + patched + "after()\n",
		"a := \"x // z\"\nsync(a)\n":                           "matches 0 places",
		"a := \"x // y\"\nother()\nsync(a)\n":                  "matches 0 places",
		"a := \"x // y\"\nsync(a)\na := \"x // y\"\nsync(a)\n": "matches 2 places",
	} {
		got, err := applyHunk(source, parts[0].TextFragments[0])
		if err != nil && !strings.Contains(err.Error(), want) || err == nil && got != want {
			t.Errorf("%q: got %q, %v; want %q", source, got, err, want)
		}
	}
}
