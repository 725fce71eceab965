package shrink

import (
	"slices"
	"testing"

	"pestle/campaign"
	"pestle/checker"
	"pestle/history"
)

func TestStoryFollowsTheShrunkProperty(t *testing.T) {
	var result campaign.Result
	result.Verdict.Properties = []checker.Property{
		{Slug: checker.NoDataLoss, Status: checker.Fail, Total: 1, Violations: []checker.Violation{{T: 1, ID: "lost"}}},
		{Slug: checker.NoDataCorruption, Status: checker.Fail, Total: 1, Violations: []checker.Violation{{T: 2, ID: "changed"}}},
	}
	for property, want := range map[string]string{checker.NoDataCorruption: "changed", checker.MessageOrdering: "lost"} {
		if story := storyOf(result, property, []history.Event{{}}); !slices.Equal(story.IDs, []string{want}) {
			t.Errorf("a run that was shrunk for %s follows the messages %q, want %q", property, story.IDs, want)
		}
	}
}
