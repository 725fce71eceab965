package fleet

import (
	"testing"

	"pestle/scenarios"
	"pestle/systems/target"
)

func TestIdentityCoversTheSystemFileButNotItsDirectory(t *testing.T) {
	hash := func(dir, program string) string {
		return Source{Text: "name: a", Loaded: scenarios.Loaded{System: &target.Description{Dir: dir, Start: []string{program}}}}.hash()
	}
	if hash("/a", "old") == hash("/a", "new") {
		t.Error("a campaign could be resumed after its system file has changed")
	}
	if hash("/a", "old") != hash("/b", "old") {
		t.Error("shards from different directories could not be merged")
	}
}
