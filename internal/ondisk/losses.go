package ondisk

import (
	"strings"
	"sync"

	"pestle/internal/gap"
)

// GapNoMessages names the gap of a run in which no disk that lost power held messages.
const GapNoMessages = "power-loss-of-messages"

// GapNoFaults names the gap of a run in containers whose disks lacked the FUSE file system that its plan needs.
const GapNoFaults = "disk-faults"

// Losses records the most that each process had on its disks at a power loss. The zero value is empty.
// It is safe for concurrent use.
type Losses struct {
	mu   sync.Mutex
	most map[string]Content
}

// Add records a power loss.
func (l *Losses) Add(process string, c Content) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.most == nil {
		l.most = map[string]Content{}
	}
	l.most[process] = max(l.most[process], c)
}

// Of returns the most that was recorded for a process, and whether it has lost power.
func (l *Losses) Of(process string) (c Content, lostPower bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	c, lostPower = l.most[process]
	return c, lostPower
}

// Gaps returns a note about those of the brokers that never lost power with messages on their disks,
// although they lost power. advice says how to get the messages there.
func (l *Losses) Gaps(brokers []string, advice string) []gap.Gap {
	var without []string
	name := GapNoMessages
	for _, broker := range brokers {
		if c, lostPower := l.Of(broker); c == Messages {
			name = "power-loss-of-some-brokers" // a broker that has no replica of the topic is no fault
		} else if lostPower {
			without = append(without, broker)
		}
	}
	if without == nil {
		return nil
	}
	reason := "the power loss of " + strings.Join(without, ", ") + " was only a kill, because no message was on the disk that lost power"
	return []gap.Gap{gap.New(gap.Partial, name, reason).WithSwitch(advice)}
}
