package driver

import (
	"fmt"
	"strings"
	"testing"

	"pestle/faults/proctree"
)

func TestLeakedFiles(t *testing.T) {
	var many []string
	for n := range mostOpenFiles + 1 {
		many = append(many, fmt.Sprint("/data/", n))
	}
	for _, c := range []struct {
		open proctree.Descriptors
		want string
	}{
		{proctree.Descriptors{Files: many[1:]}, ""},
		{proctree.Descriptors{Files: []string{"/log", "/log"}, Deleted: []string{"/data2/a"}}, ""},
		{proctree.Descriptors{Deleted: []string{"/data/a"}}, "deleted files"},
		{proctree.Descriptors{Files: []string{"/data/a", "/data/b", "/data/a"}}, "a open more than once"},
		{proctree.Descriptors{Files: many}, "33 files"},
	} {
		if got := leakedFiles(c.open, "/data"); (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%+v gives %q, want %q", c.open, got, c.want)
		}
	}
}

func TestOnlyALastingLeakCounts(t *testing.T) {
	for lasts, want := range map[int]leak{0: "", 2: "", 3: "leak"} {
		got := lasting(t.Context(), 3, 0, func() leak {
			if lasts--; lasts < 0 {
				return ""
			}
			return "leak"
		})
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
