package delivery

import (
	"testing"

	"pestle/broker/step"
)

type openClient struct{ Client }

func (openClient) Takes(int64) bool { return true }

// A consumer that was set aside and has no timer would wait for ever, so the simulator must see it.
func TestAConsumerThatIsAsideIsReadyUnlessATimerRecallsIt(t *testing.T) {
	c := &Delivery{Loop: &step.Loop{}}
	f := &siblings{core: c}
	cn := &Consumer{Client: openClient{}, Name: 1, siblings: f, aside: true}
	cn.Ready = 1
	c.Channels = map[Key]*Channel{KeyOf(1, 1): {core: c, leads: true, consumers: []*Consumer{cn}}}
	if ready := c.ReadyClients(nil, 1, 1, 1); len(ready) != 1 {
		t.Errorf("without a timer, the ready clients are %q", ready)
	}
	f.watch()
	if ready := c.ReadyClients(nil, 1, 1, 1); len(ready) != 0 {
		t.Errorf("with a timer, the ready clients are %q", ready)
	}
}
