package invariant_test

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

func TestStaticPackageCommentListsEveryInvariant(t *testing.T) {
	source, err := os.ReadFile("invariant.go")
	if err != nil {
		t.Fatal(err)
	}
	comment, err := os.ReadFile("doc.go")
	if err != nil {
		t.Fatal(err)
	}
	names := regexp.MustCompile(`(?m)^\t[A-Z]\w+ += "([a-z-]+)"$`).FindAllStringSubmatch(string(source), -1)
	if len(names) == 0 {
		t.Fatal("found no invariant names in invariant.go")
	}
	for _, name := range names {
		if !strings.Contains(string(comment), "\n//\t"+name[1]+" ") {
			t.Errorf("the table in the package comment lacks the invariant %s", name[1])
		}
	}
}
