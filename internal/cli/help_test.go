package cli

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestHelpListsBooleanFlagsWithoutValues(t *testing.T) {
	cmd := &cobra.Command{Use: "run", Run: func(*cobra.Command, []string) {}}
	cmd.Flags().String("out", "", "the run's `directory`")
	cmd.Flags().BoolP("verbose", "v", false, "show everything")
	ExplainUsageErrors(cmd)

	const want = "      --out directory   the run's directory\n" +
		"  -v, --verbose         show everything\n"
	if got := cmd.UsageString(); !strings.HasSuffix(got, want) {
		t.Errorf("the usage is\n%s\nwant it to end with\n%s", got, want)
	}
}
