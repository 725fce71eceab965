package checker

import (
	"fmt"
	"testing"
)

func TestReplicasThatKeepEveryMessageMayUseOnlyTheSpaceOfThose(t *testing.T) {
	const size = 1_000_000
	finished := script(fmt.Sprintf(`
		0 h phase boot
		100 p1 attempt 1 size=%d
		101 p1 ack 1
		102 o1 consume p1-1 @1 size=%[1]d`, size))
	for name, c := range map[string]struct {
		keeps string
		used  int
		want  int64
	}{
		"they keep it":              {"\n10 h replicas-keep", size, 0},
		"they need not keep it":     {"", size, 1},
		"they use far more than it": {"\n10 h replicas-keep", 100 * size, 1},
	} {
		cfg := testConfig()
		cfg.Streams, cfg.Storage = cfg.Streams[:1], size/10
		lines := finished + script(fmt.Sprintf("%s\n600000 h storage broker-1 size=%d", c.keeps, c.used))
		if v := verdictOf(t, cfg, lines.events(t)); v.property(t, BoundedStorage).Total != c.want {
			t.Errorf("%s: want %d violations, got\n%s", name, c.want, explain(v))
		}
	}
}
