//go:build amd64 || arm64

package timekeeper

import (
	"fmt"
	"testing"

	"pestle/internal/runclock"
)

const finalWait, longOutage = 3900 * second, 900 * second

// chore is something that an event loop does, and does again after a pause.
type chore struct {
	pause   int64
	do      func(m *model) // nil for a tick without I/O
	inStore bool           // its timer is the store's, and not the service's

	due, latest int64 // latest is its greatest delay
	count       int
}

// model is a service beside a store that ticks at 10 Hz. Each has one event loop.
type model struct {
	Keeper
	service *thread
	now     int64
}

func newModel(leeway runclock.Leeway) *model {
	m := &model{service: &thread{process: &process{underTest: true}}, now: 1000 * second}
	m.threads = map[int]*thread{1: m.service, 2: {process: &process{}}}
	m.pace = pace{Leeway: leeway, Since: m.now}
	return m
}

func (m *model) sleep(th *thread, until int64) {
	th.wait = &wait{length: until - m.now, deadline: until}
}

func (m *model) transfer(sends bool, text string) {
	m.noteTransfer(m.service, Transfer{Sends: sends, Data: fmt.Append(nil, text, m.now)}, m.now)
}

func asks(command string) func(*model) {
	return func(m *model) {
		m.transfer(true, command)
		m.transfer(false, "OK")
	}
}

// pass lets a quiet wait pass, and returns the number of its jumps.
func (m *model) pass(length int64, chores ...*chore) (jumps int) {
	for _, c := range chores {
		c.due = m.now
	}
	for end := m.now + length; m.now < end; jumps++ {
		next := never
		for _, c := range chores {
			if c.due <= m.now {
				m.perform(c)
			}
			if !c.inStore {
				next = min(next, c.due)
			}
		}
		m.sleep(m.service, next)
		m.sleep(m.threads[2], m.now+100*millisecond)
		m.pace.Quiet = max(m.now-m.pace.Since-second, 0)
		m.now = m.pace.target(m.nextTimers(m.now), m.now) + millisecond
	}
	return jumps
}

func (m *model) perform(c *chore) {
	c.count++
	c.latest = max(c.latest, m.now-c.due)
	c.due = m.now + c.pause
	if c.do != nil {
		c.do(m)
	}
}

func TestTheGrainGrowsOnlyPastHarmlessTimers(t *testing.T) {
	const tick = 100 * millisecond
	for name, test := range map[string]struct {
		leeway runclock.Leeway
		chore  chore
		wide   bool
	}{
		"an idle service":                     {runclock.LateTicks, chore{pause: finalWait}, true},
		"the same without leeway":             {runclock.NoLeeway, chore{pause: finalWait}, false},
		"a store's ticks without I/O":         {runclock.LateTicks, chore{pause: tick, inStore: true}, true},
		"a store's replies to blocking reads": {runclock.LateTicks, chore{pause: tick, do: asks("BLPOP"), inStore: true}, false},
		"the service's ticks without I/O":     {runclock.LateTicks, chore{pause: tick}, false},
		"the service's polls":                 {runclock.LateTicks, chore{pause: tick, do: asks("LPOP")}, false},
	} {
		jumps := newModel(test.leeway).pass(finalWait, &test.chore)
		least, most := 3800, 4100
		if test.wide {
			least, most = 600, 700
		}
		if jumps < least || jumps > most {
			t.Errorf("%s: %d jumps, want %d to %d", name, jumps, least, most)
		}
	}
}

func TestAHeartbeatBehindAStoresTickKeepsItsPeriod(t *testing.T) {
	for _, period := range []int64{1500 * millisecond, 2 * second, 3 * second, 10 * second, 45 * second} {
		heartbeat := &chore{pause: period, do: asks("PING"), inStore: true}
		newModel(runclock.LateTicks).pass(finalWait, heartbeat)
		if allowed := min(period, 2*second); heartbeat.latest > allowed {
			t.Errorf("a heartbeat every %d ms was %d ms late", period/millisecond, heartbeat.latest/millisecond)
		}
	}
}

func TestTheWideGrainTakesNoTurnFromAService(t *testing.T) {
	for _, pause := range []int64{10 * millisecond, 100 * millisecond, second, 3 * second, 20 * second} {
		for name, do := range map[string]func(*model){"tick": nil, "request": asks("EXPIRE")} {
			fine := chore{pause: pause, do: do}
			wide := fine
			newModel(runclock.NoLeeway).pass(finalWait, &fine)
			newModel(runclock.LateTicks).pass(finalWait, &wide)
			if wide.count < fine.count*99/100 { // each jump of the model adds a millisecond
				t.Errorf("a %s every %d ms came %d times instead of %d", name, pause/millisecond, wide.count, fine.count)
			}
			if wide.latest > largestGrain {
				t.Errorf("a %s every %d ms was %d ms late", name, pause/millisecond, wide.latest/millisecond)
			}
		}
	}
}

func TestAStoreTicksBeforeItsClientTimesOut(t *testing.T) {
	m := newModel(runclock.LateTicks)
	m.pass(longOutage, &chore{pause: finalWait})
	m.sleep(m.service, m.now+5*second)
	m.sleep(m.threads[2], m.now+100*millisecond)
	if got := m.pace.target(m.nextTimers(m.now), m.now) - m.now; got != 4*second {
		t.Errorf("the clock jumps by %d ms towards a timeout of 5 s", got/millisecond)
	}
}

func TestTheHeartbeatsOfAClusterKeepTheirPeriod(t *testing.T) {
	m := newModel(runclock.LateTicks)
	m.network = network{owned: map[uint32]*process{1: m.threads[2].process}, ends: []socket{{inode: 1}}}
	heartbeat := &chore{pause: 500 * millisecond, inStore: true, do: func(m *model) {
		m.network.ends[0].Sent++
		m.noteLinks(m.now)
	}}
	m.pass(finalWait, heartbeat)
	if heartbeat.latest > second {
		t.Errorf("a heartbeat was %d ms late", heartbeat.latest/millisecond)
	}
}
