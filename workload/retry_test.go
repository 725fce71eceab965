package workload

import (
	"testing"

	"pestle/history"
)

// refuse fails each send of a producer at once, and starts its drain at the given time. It returns the times
// of the first message's attempts, and when it was given up.
func refuse(t *testing.T, cfg ProducerConfig, drainAt int64) (attempts []int64, gaveUp int64) {
	t.Helper()
	p, err := NewProducer(cfg, Resume{})
	if err != nil {
		t.Fatal(err)
	}
	now, queue := int64(ms), []Event{{Kind: EvStart}}
	for gaveUp == 0 && now < drainAt+100_000*ms {
		if len(queue) == 0 {
			now, _ = p.NextDeadline()
			queue = append(queue, Event{Kind: EvTimer})
		}
		if now >= drainAt && p.phase == producing {
			queue = append(queue, Event{Kind: EvDrain})
		}
		var fx Effects
		p.Step(now, queue[0], &fx)
		queue = queue[1:]
		for _, e := range fx.List {
			switch {
			case e.Kind == FxSend && e.Sends[0].ID.Counter == 1:
				attempts = append(attempts, now)
				queue = append(queue, Event{Kind: EvFail, ID: e.Sends[0].ID, Try: e.Sends[0].Try})
			case e.History.What == history.NoteGaveUp:
				gaveUp = now
			}
		}
	}
	return attempts, gaveUp
}

func TestByDefaultAProducerRetriesUntilTheTargetHadTimeToRecover(t *testing.T) {
	const drainAt, recovery = 60_000 * ms, 8000 * ms
	cfg := producerConfig()
	cfg.Pending, cfg.Tries, cfg.Recovery = 1, UntilRecovered, recovery
	attempts, gaveUp := refuse(t, cfg, drainAt)
	if gaveUp < drainAt+recovery || gaveUp > drainAt+recovery+2*maxPersistentPause {
		t.Errorf("the message was given up at %d ms, want soon after 68000", gaveUp/ms)
	}
	for i, want := range []int64{50, 100, 200, 250, 250} {
		if got := attempts[i+1] - attempts[i]; got != want*ms {
			t.Errorf("backoff %d is %d ms, want %d", i+1, got/ms, want)
		}
	}

	cfg.Backoff, cfg.Recovery = 2000*ms, 0
	if attempts, _ := refuse(t, cfg, ms); len(attempts) != LeastTries || attempts[3]-attempts[2] != cfg.Backoff {
		t.Errorf("with a long backoff and no time to recover, the attempts are at %v", attempts)
	}
}
