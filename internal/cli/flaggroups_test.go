package cli

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestFlagGroupErrorsSayWhatToDo(t *testing.T) {
	for args, want := range map[string]string{
		"--one --two": "tool: --one and --two cannot be used together; give only one of them\n",
		"--other":     "tool: give --one or --two\n",
	} {
		var out strings.Builder
		root := &cobra.Command{Use: "tool", SilenceErrors: true, SilenceUsage: true, Run: func(*cobra.Command, []string) {}}
		root.SetErr(&out)
		for _, name := range []string{"one", "two", "other"} {
			root.Flags().Bool(name, false, "")
		}
		root.MarkFlagsMutuallyExclusive("one", "two", "other")
		root.MarkFlagsOneRequired("one", "two")
		if code := Execute(t.Context(), root, strings.Fields(args)); code != ExitUsage || out.String() != want {
			t.Errorf("%s: exit code %d and %q, want %q", args, code, &out, want)
		}
	}
}
