package preload

import (
	"os"
	"slices"
	"strings"
	"testing"
)

func TestOnlyTheContainersOwnProgramsGetItsLibraries(t *testing.T) {
	for _, entry := range Hide([]string{"LD_PRELOAD=old.so", "PATH=/bin", "LD_PRELOAD=/usr/$LIB/a.so b.so", "LD_AUDIT="}) {
		name, value, _ := strings.Cut(entry, "=")
		t.Setenv(name, value)
	}
	own, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	for program, want := range map[string][]string{
		own:       {"LD_PRELOAD=", "PESTLE_KEPT_LD_PRELOAD=/usr/$LIB/a.so b.so"},
		"/bin/sh": {"LD_PRELOAD=/usr/$LIB/a.so b.so"},
	} {
		got := slices.DeleteFunc(For(program), func(entry string) bool { return !strings.Contains(entry, "LD_PRELOAD=") })
		if !slices.Equal(got, want) {
			t.Errorf("%s gets %q, want %q", program, got, want)
		}
	}
}

func TestAnEnvironmentWithoutLibrariesStaysAsItIs(t *testing.T) {
	if got := Hide([]string{"PATH=/bin", "LD_PRELOAD="}); got != nil {
		t.Errorf("got %q", got)
	}
}
