package nsq

import "testing"

const (
	busy    = "REFUSED the cluster is busy: it is slow; nothing was stored"
	unknown = "QUORUM_LOST it may have been written"
	mixed   = "! E_PUB_FAILED the oldest unanswered publish failed (the cluster is busy), but later ones on this connection may have been stored"
)

func TestARefusalIsTrueOfAllLaterPublishes(t *testing.T) {
	for _, x := range []struct{ name, last, want string }{
		{"all are refused", "TOPIC_FULL it is full", "! E_PUB_FAILED " + busy},
		{"one is refused without a cause", "the broker is stopping", "! E_PUB_FAILED " + busy},
		{"one is stored", OK, mixed},
		{"one is in doubt", unknown, mixed},
	} {
		t.Run(x.name, func(t *testing.T) {
			s, c := opened(t, pubs(4))
			s.Reply(c[0].Slot, OK)
			s.Fail(c[1].Slot, CodePubFailed, busy)
			s.Fail(c[2].Slot, CodePubFailed, busy)
			wantOut(t, s, "> OK")
			if x.last == OK {
				s.Published(c[3].Slot, Receipt{})
			} else {
				s.Fail(c[3].Slot, CodePubFailed, x.last)
			}
			wantOut(t, s, x.want)
			if !s.Done() {
				t.Error("the connection goes on")
			}
		})
	}
}

func TestAMixedOutcomeIsUnknown(t *testing.T) {
	if info := ParseFailure(mixed[len("! "):]).Info(); !info.Unknown {
		t.Errorf("the error means %+v", info)
	}
}

func TestAnUnknownOutcomeWaitsForNoLaterPublish(t *testing.T) {
	s, c := opened(t, pubs(3))
	s.Reply(c[1].Slot, OK)
	s.Fail(c[0].Slot, CodePubFailed, unknown)
	wantOut(t, s, "! E_PUB_FAILED "+unknown)
}

func TestGoNSQGetsTheResponseToEveryExecutedPublish(t *testing.T) {
	s, _ := opened(t, "IDENTIFY\n"+sized(`{"user_agent": "to_nsq/1.3.0 go-nsq/1.1.0"}`))
	s.Feed([]byte(pubs(4)))
	c := commands(s)
	s.Reply(c[1].Slot, OK)
	s.Fail(c[0].Slot, CodePubFailed, busy)
	s.Fail(c[2].Slot, CodePubFailed, "disk full")
	wantOut(t, s, "> OK", "! E_PUB_FAILED "+busy, "> OK", "! E_PUB_FAILED disk full")
	if s.Done() {
		t.Error("the connection ends before the last response")
	}
	s.Reply(c[3].Slot, OK)
	wantOut(t, s, "> OK")
	if !s.Done() {
		t.Error("the connection goes on")
	}
}
