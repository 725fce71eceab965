package state

import "testing"

func TestLastTailChannelReturnsItsBacklog(t *testing.T) {
	for name, want := range map[string]int64{TailPrefix + "1#ephemeral": 2, "other#ephemeral": 0, TailPrefix + "durable": 0} {
		f := newFixture(t)
		f.do(KindChannelOpen, ChannelOpen{2, 3, name})
		f.do(KindChannelOpen, ChannelOpen{2, 4, "b"})
		entry := runsOf{{Run{Channel: 4}, plain("b")}, {Run{}, plain("x")}, {Run{Channel: 4}, plain("b")}, {Run{}, plain("y")}}.Encode()
		entry[publishBody] = 2 // the partition
		f.do(KindPublish, encoded(entry))
		f.do(KindChannelClose, ChannelClose{2, 4})
		f.do(KindChannelClose, ChannelClose{2, 3})
		f.do(KindChannelOpen, ChannelOpen{2, 5, "next"})
		if p := f.Partition(2); p.Length() != want || int64(p.Messages.Count()) != want {
			t.Errorf("after %s, the next channel has %d messages and %d are stored, want %d", name, p.Length(), p.Messages.Count(), want)
		}
	}
}

type encoded []byte

func (e encoded) Encode() []byte { return e }
