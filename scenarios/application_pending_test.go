package scenarios

import (
	"strings"
	"testing"
)

func TestThePlanShowsThePendingListAndTheRealWait(t *testing.T) {
	for setting, want := range map[string]string{
		"application.pending=[jobs, --all]": `pending inputs listed by "jobs --all"`,
		"standard.time=skip":                "drain within 65m (70s if time cannot be skipped)\n",
		"standard.time=real":                "drain within 70s\n",
		"phases.drain=10m":                  "drain within 10m\n",
	} {
		got := applicationPlan(t, "app.yaml", "faults=standard", setting).Timetable()
		if !strings.Contains(got, want) {
			t.Errorf("%s: %q is missing from\n%s", setting, want, got)
		}
	}
}
