package steps

import (
	"cmp"
	"strings"
	"testing"
)

const (
	journalled = "lock /a.db; !page /a.db-journal head; sync /a.db-journal; page /a.db-journal n; page /a.db $ order-1; sync /a.db; unlink /a.db-journal; unlock /a.db;"
	emptyPoll  = "&> db BEGIN; &< db ok; &> db SELECT outbox; &< db none; &> db COMMIT; &< db ok"
)

var services = map[string]struct {
	start, idle string
	samples     []string
	armed       string // what an input causes after a restart, if it differs from the first sample
	misses      int    // the inputs that may pass before a hit
	keys        string
}{
	"ack, then write": {
		idle: "> mq beat", samples: []string{"< mq $; !> mq ACK; > mq beat; !> /out $"},
		keys: "mq/write/1 file:out/write/1",
	},
	"a long poll and a rare heartbeat": {
		start:   "> mq FETCH orders",
		samples: []string{"< mq $; !> mq ACK; > mq FETCH orders", "< mq $; > mq heartbeat; !> mq ACK; > mq FETCH orders"},
		armed:   "< mq $; > mq heartbeat; !> mq ACK", keys: "mq/write/1",
	},
	"an outbox whose empty polls commit too": {
		idle:    emptyPoll,
		samples: []string{"> db BEGIN; < db ok; > db SELECT outbox; < db $; !> mq PUB $; !> db DELETE $; < db ok; !> db COMMIT; < db ok"},
		keys:    "mq/id/1 db/id/1 db/write/1",
	},
	"a pipeline with a health check": {
		idle:    "< caller GET /health; > caller fine",
		samples: []string{"< caller POST $; !> mq PUB $; !> caller fine; > caller body; @worker-1 < mq ^; !@worker-1 > /out $"},
		keys:    "mq/id/1 caller/response/1 worker/file:out/write/1",
	},
	"two transactions": {
		start: "page /a.db schema", samples: []string{"< mq $;" + journalled + journalled},
		keys: "file:a.db/write/1 file:a.db/write/2",
	},
	"two transactions without a sync": {
		samples: []string{"< mq $;" + strings.Repeat("lock /a.db-shm; !page /a.db-wal head; page /a.db-wal $; unlock /a.db-shm;", 2)},
		keys:    "file:a.db/write/1 file:a.db/write/2",
	},
	"an ack inside a transaction": {
		samples: []string{"< mq $; lock /a.db; !page /a.db-journal head; !> mq ACK; !page /a.db-journal n; sync /a.db-journal; page /a.db $; unlock /a.db"},
		keys:    "file:a.db/write/1 mq/write/1 file:a.db/write/2",
	},
	"records in two files": {
		samples: []string{"< mq $; !> /a debit $; > /a end; !> /a credit $; !> /b $"},
		keys:    "file:a/write/1 file:a/write/2 file:b/write/1",
	},
	"a temporary file": {
		samples: []string{"< mq $; !> /tmp% $; !rename /$.json"},
		keys:    "file:*/write/1 file:*.json/rename/1",
	},
	"threads in varying order": {
		samples: []string{"< mq $; !> db INSERT $; !&> db UPDATE totals $", "< mq $; &> db UPDATE totals $; > db INSERT $"},
		keys:    "db/id/1 db/id/2",
	},
	"a connection for each input": {
		samples: []string{"< mq $; !> db+ startup; < db+ who; > db+ hunter; < db+ ok; !> db+ INSERT $; < db+ ok; !> db+ COMMIT"},
		keys:    "db/open/1 db/id/1 db/write/1",
	},
	"a pool that fills up": {
		samples: []string{"< mq $; > db+ startup; !> db+ INSERT $", "< mq $; > db INSERT $"},
		keys:    "db/id/1",
	},
	"statements that become prepared": {
		samples: []string{"< mq $; > db INSERT $; > db UPDATE $; > db COMMIT"},
		armed:   "< mq $; !> db B s1 $; !> db B s2 $; !> db B s3", misses: 2, keys: "db/id/1 db/id/2 db/write/1",
	},
	"a redelivery beside the input": {
		samples: []string{"< mq $; > db INSERT $; > mq ACK"},
		armed:   "< mq order-1 $; > db INSERT order-1; > mq ACK; !> db INSERT $; &> db INSERT order-2; &> mq ACK; !> mq ACK",
		keys:    "db/id/1 mq/write/1",
	},
	"a burst, which is not a series of misses": {
		samples: []string{"< mq $; > mq ACK"},
		armed:   "< mq $01 $02 $03 $; > mq heartbeat; !> mq ACK", keys: "mq/write/1",
	},
	"everything encrypted": {
		start: "> tlsmq hey; < tlsmq ok; > tlsdb as long as one row", idle: "> tlsmq next one; < tlsmq none",
		samples: []string{"< tlsmq a delivery of $; !> tlsdb INSERT INTO $; < tlsdb ok; !> tlsdb UPDATE FROM $; < tlsdb ok; !> tlsmq ACK; < tlsmq 1"},
		keys:    "tlsdb/write/1 tlsdb/write/2 tlsmq/write/1",
	},
	"an encrypted connection for each input": {
		samples: []string{"< mq $; !> tlsdb+ handshake hello; < tlsdb+ ok; > tlsdb+ handshake done; !> tlsdb+ INSERT $"},
		keys:    "tlsdb/open/1 tlsdb/write/1",
	},
	"an encrypted BEGIN that is nearly as long as the COMMIT": {
		idle:    strings.ReplaceAll(emptyPoll, "db", "tlsdb"),
		samples: []string{"< mq $; > tlsdb BEGIN; < tlsdb ok; > tlsdb INSERT INTO orders $; < tlsdb ok; > tlsdb COMMIT"},
		armed:   "< mq $; > tlsdb x; < tlsdb ok; > tlsdb BEGIN; < tlsdb ok; !> tlsdb INSERT INTO orders $; < tlsdb ok; !> tlsdb COMMIT",
		keys:    "tlsdb/write/1 tlsdb/write/2",
	},
	"effects that are listed through the service": {
		idle:    "< caller GET /orders; > caller fine",
		samples: []string{"< mq $; !> db INSERT $; < caller GET /orders; > caller fine; > caller order-1 $"},
		keys:    "db/id/1",
	},
	"only the broker encrypted": {
		samples: []string{"< tlsmq a delivery of $; !> tlsmq ACK; !> db INSERT $; !> db COMMIT"},
		keys:    "tlsmq/write/1 db/id/1 db/write/1",
	},
	"a hidden id and two transactions": {
		start: "page /a.db schema", samples: []string{"< tlsmq a delivery of $;" + journalled + journalled},
		keys: "file:a.db/write/1 file:a.db/write/2",
	},
}

func TestStepsAreLearnedAndHitAfterARestart(t *testing.T) {
	for name, c := range services {
		t.Run(name, func(t *testing.T) {
			p := newPlayer()
			p.play(c.start, "")
			var keys []string
			for i, step := range p.learn(c.idle, c.samples...) {
				keys = append(keys, strings.TrimPrefix(step.Key, "app/"))
				clear(p.instances)
				var got Hit
				p.Arm(step.Key, func(hit Hit) { got = hit })
				id, hit := "", p.play(c.start+";"+c.idle, "")
				for n := 0; hit == 0 && n <= c.misses; n++ {
					id = p.nextInput()
					hit = p.play(cmp.Or(c.armed, c.samples[0])+";"+c.idle, id)
				}
				if hit != i+1 || got.Input != id && !(step.ByPosition && got.Input == "") {
					t.Errorf("%s: held step %d of %q, want step %d of %s", step.Key, hit, got.Input, i+1, id)
				}
				p.Release()
			}
			if got := strings.Join(keys, " "); got != c.keys {
				t.Errorf("learned %s, want %s", got, c.keys)
			}
		})
	}
}

func TestHeartbeatThatWasSeenOnceIsNoStep(t *testing.T) {
	p := newPlayer()
	p.play("< mq $", p.nextInput()) // otherwise the heartbeat would pass for a long poll
	p.BeginSample()
	p.play("> mq beat", "")
	p.EndSample("")
	if steps := p.learn("", "< mq $; > mq PUB $; < mq ok; > mq beat"); len(steps) != 1 {
		t.Errorf("learned %+v, want only the publish", steps)
	}
}

func TestHandledIsReportedOnceForEachStart(t *testing.T) {
	p := newPlayer()
	p.play("< mq $; > db $; @app-2 page /a.db $", "order-1")
	clear(p.instances)
	p.play("< mq ^", "order-1")
	if len(p.handled) != 2 || <-p.handled != "app-1 order-1" || <-p.handled != "app-1 order-1" {
		t.Error("want one report for each start of app-1, and none for a page that app-2 rewrote")
	}
}

func TestLoneHiddenInputIsNamed(t *testing.T) {
	const work = "< tlsmq a delivery of $; !> tlsdb INSERT $"
	p := newPlayer()
	step := p.learn("@app-2 > tlsmq next; @app-2 < tlsmq none", work)[0]
	p.running.Wait()
	if !step.ByPosition || step.Sample != "" || len(p.handled) != 5 {
		t.Fatalf("learned %+v, with %d inputs handled", step, len(p.handled))
	}
	var got Hit
	p.Arm(step.Key, func(hit Hit) { got = hit })
	p.Expect("order-6")
	p.play(work, "order-6")
	if got != (Hit{Instance: "app-1", Input: "order-6"}) || len(p.handled) != 6 {
		t.Errorf("hit %+v, with %d inputs handled", got, len(p.handled))
	}
}

func TestAWriteWithTheIDIsFoundAfterEarlierStepsHaveChanged(t *testing.T) {
	p := newPlayer()
	p.play("> db login; < db welcome; > db LISTEN", "")
	steps := p.learn("", "< db job $; > db UPDATE jobs SET taken; < db ok; > db COMMIT now; < db ok; > db INSERT INTO invoices $")
	p.Arm(steps[2].Key, func(Hit) {})
	const changed = "< db job $; > db COMMIT now; < db ok; !> db INSERT INTO invoices $"
	if p.play(changed, p.nextInput()) != 0 {
		t.Fatal("the first input was held, so the change does not mislead the matcher")
	}
	hit := p.play(changed, p.nextInput())
	if hit != 1 {
		t.Errorf("held step %d of the second input, want the insert", hit)
	}
}

func TestWritesWithoutAReadBetweenThemAreOneCall(t *testing.T) {
	for work, want := range map[string]string{
		"> db Parse INSERT; > db Bind $; > db Execute Sync; < db ok; > db COMMIT now": "|..|",
		"> db Parse INSERT; < mq heartbeat; > db Bind $":                              "|.",
		"> mq ACK it; > db INSERT $; > mq PUBLISH $":                                  "|||",
		"> /a.txt $; > /b.txt $":                                                      "||",
	} {
		p := newPlayer()
		p.play("> db login; < db welcome; > mq login", "")
		got := ""
		for _, s := range p.learn("", "< mq job $; "+work) {
			got += map[bool]string{false: "|", true: "."}[s.SameCall]
		}
		if got != want {
			t.Errorf("%s: got %s, want %s, where | begins a call", work, got, want)
		}
	}
}

func TestPollsAreNoActivity(t *testing.T) {
	const poll = "> mq next; < mq none"
	p := newPlayer()
	p.learn(poll, "< mq job $; > db INSERT $")
	before := p.Activity()
	p.play(poll+"; lock /a.db; > db COMMIT; < db done", "")
	if got := p.Activity() - before; got != 2 {
		t.Errorf("%d calls count, want the commit and its answer", got)
	}
}
