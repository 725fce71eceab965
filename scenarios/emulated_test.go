package scenarios

import (
	"strings"
	"testing"
)

func TestASystemThatIsSlowToEmulateHasANote(t *testing.T) {
	for _, c := range []struct {
		scenario, world string
		want            bool
	}{
		{"targets/kafka-safe", WorldVM, true},
		{"targets/rabbitmq-safe", WorldVM, true},
		{"targets/kafka-safe", WorldProcess, false},
		{"targets/redis-safe", WorldVM, false},
	} {
		s, err := Load(c.scenario, nil)
		if err != nil {
			t.Fatal(err)
		}
		if notes := strings.Join(s.In(c.world).Notes(), "\n"); strings.Contains(notes, "CPU seconds") != c.want {
			t.Errorf("%+v: the notes are %q", c, notes)
		}
	}
}
