package nsqtool

import (
	"log/slog"
	"strings"
	"testing"

	gonsq "github.com/nsqio/go-nsq"

	"pestle/broker/nsq"
	"pestle/broker/nsq/nsqconn"
	"pestle/broker/state"
)

func TestAWatchShowsEachMessageOnce(t *testing.T) {
	var out, log strings.Builder
	client := Client{Config: gonsq.NewConfig(), Log: slog.New(slog.NewTextHandler(&log, nil))}
	r := consumption{Consumer: &Consumer{Client: client}, sink: &Printer{Out: &out}, shown: map[stream]mark{}}
	for _, c := range []struct {
		name              string
		cluster           uint32
		partition, offset uint64
		time              int64
		shown, warned     bool
	}{
		{"the first", 1, 1, 5, 10, true, false},
		{"the next", 1, 1, 6, 10, true, false},
		{"a copy from another node", 1, 1, 5, 10, false, false},
		{"another partition", 1, 2, 5, 10, true, false},
		{"another cluster", 3, 1, 5, 10, true, false},
		{"a cluster that was created anew", 1, 1, 0, 20, true, false},
		{"after the shortest jump of a restore", 1, 1, 1 + (state.MaxOffset-1)/4096, 20, true, false},
		{"after a later restore", 1, 1, 1 << 40, 20, true, false},
		{"after a gap", 1, 1, 1<<40 + 1_000_000_000, 20, true, true},
	} {
		sub := &subscription{Conn: &nsqconn.Conn{Server: nsq.Negotiated{ClusterTag: c.cluster}}}
		err := r.show(sub, &Message{Notice: nsq.Notice{ID: nsq.ID(c.partition*state.MaxOffset + c.offset), Timestamp: c.time, Body: []byte(c.name)}})
		if shown, warned := strings.HasSuffix(out.String(), c.name+"\n"), log.Len() > 0; err != nil || shown != c.shown || warned != c.warned {
			t.Errorf("%s: shown %v, warned %v, error %v", c.name, shown, warned, err)
		}
	}
}
