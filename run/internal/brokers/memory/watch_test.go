package memory

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"pestle/run"
	"pestle/systems"
)

const mib = 1 << 20

// server is a broker that records each change of its limit.
type server struct {
	systems.Memory
	log     *[]string
	refusal error
}

func (s *server) ReadMemory(context.Context, systems.Node, string) (systems.Memory, error) {
	return s.Memory, nil
}

func (s *server) SetMemoryLimit(_ context.Context, _ systems.Node, bytes int64) error {
	if s.refusal == nil {
		s.Limit = bytes
		*s.log = append(*s.log, fmt.Sprint("setting ", bytes/mib))
	}
	return s.refusal
}

// container does the same for the broker's container.
type container struct {
	limit int64
	log   *[]string
}

func (c container) MemoryLimit(string) int64 { return c.limit }

func (c container) SetMemoryLimit(_ context.Context, _ string, bytes int64) error {
	*c.log = append(*c.log, fmt.Sprint("container ", bytes/mib))
	return nil
}

type scene struct {
	*Watch
	*server
}

// watched returns the watch on a broker that uses 4 MiB, and whose limits are given in MiB.
func watched(t *testing.T, setting, ofContainer int64) scene {
	s := &server{Memory: systems.Memory{Limit: setting * mib, Used: 4 * mib, Setting: "limit", AtLimit: "refuses"}, log: new([]string)}
	w, err := Find(t.Context(), Brokers{System: s, Nodes: []systems.Node{{Name: "broker-1"}}, Containers: container{ofContainer * mib, s.log}})
	if err != nil {
		t.Fatal(err)
	}
	return scene{w, s}
}

// expect polls several times, and checks all that was changed and reported.
func (s scene) expect(t *testing.T, polls int, want string) {
	t.Helper()
	*s.log = nil
	record := func(word string) { *s.log = append(*s.log, word) }
	for range polls {
		s.poll(t.Context(), Reports{
			Evicted: func(string) { record("evicted") }, Full: func(string) { record("full") }, Stuck: func(error) { record("stuck") },
			Lowered: func(string) { record("lowered") }, Fixed: func(error) { record("fixed") }, Restored: func() { record("restored") },
		})
	}
	if got := strings.Join(*s.log, ", "); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAnEpisodeLowersTheLimitsAndRestoresThem(t *testing.T) {
	for _, c := range []struct {
		name                  string
		setting, container    int64
		spare, lower, restore string
	}{
		{"a large setting", 1004, 0, "setting 504, lowered", "setting 52, lowered", "setting 1004, restored"},
		{"a small one keeps half", 64, 0, "setting 34, lowered", "lowered", "setting 64, restored"},
		{"a large container", 0, 1000, "", "container 52, lowered", "container 1000, restored"},
		{"a small one stays", 0, 24, "", "", "restored"},
		{"both keep their distance", 1004, 1010, "setting 504, container 510, lowered", "setting 52, container 58, lowered", "container 1010, setting 1004, restored"},
		{"also if the setting is too high", 1010, 1000, "", "setting 62, container 52, lowered", "container 1000, setting 1010, restored"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := watched(t, c.setting, c.container)
			s.expect(t, 2, "")
			s.Ask(run.SpareMemory)
			s.expect(t, 2, c.spare)
			s.Used = 20 * mib
			s.Ask(run.LowerMemory)
			s.expect(t, 2, c.lower)
			s.Ask(run.RestoreMemory)
			s.expect(t, 2, c.restore)
		})
	}
}

func TestASetupWithoutALimitHasNothingToWatch(t *testing.T) {
	if s := watched(t, 0, 0); len(s.Limits) > 0 {
		t.Errorf("found %v", s.Limits)
	}
}

func TestABrokerIsFullOnceItRefusesOrEvictsTheTopic(t *testing.T) {
	s := watched(t, 1000, 0)
	s.Messages = 100
	s.expect(t, 1, "")
	s.Evicted, s.Messages = 5, 120 // other keys go first
	s.expect(t, 3, "")
	s.Messages = 80 // a restart
	s.expect(t, 1, "")
	s.Evicted++ // between the two questions of one poll
	s.expect(t, 1, "")
	s.Messages = 0
	s.expect(t, 2, "evicted, full")

	s = watched(t, 1000, 0)
	s.Refused++
	s.expect(t, 2, "full")
}

func TestALimitThatCannotBeLoweredLeavesTheContainerAlone(t *testing.T) {
	s := watched(t, 1000, 1200)
	s.refusal = errors.New("unknown command")
	s.Ask(run.LowerMemory)
	s.expect(t, mostTries+2, "fixed")
}

func TestARestorationIsRepeatedUntilTheBrokerAnswers(t *testing.T) {
	s := watched(t, 1000, 0)
	s.Ask(run.LowerMemory)
	s.expect(t, 1, "setting 36, lowered")
	s.refusal = errors.New("paused")
	s.Ask(run.RestoreMemory)
	s.expect(t, 2, "restored")
	s.refusal = nil
	s.expect(t, 2, "setting 1000")
}

func TestOnlyRefusalsAtTheOwnLimitEndTheRun(t *testing.T) {
	for stage, want := range map[run.MemoryStage]string{run.RestoreMemory: "stuck", run.LowerMemory: ""} {
		s := watched(t, 1000, 0)
		s.Ask(stage)
		s.poll(t.Context(), Reports{Lowered: func(string) {}})
		s.Used, s.Refused = s.Limit, 1
		s.expect(t, 1, "full")
		for range stuckPolls - 2 {
			s.Refused++
			s.expect(t, 1, "")
		}
		s.Refused++
		s.expect(t, 2, want)
	}
}
