package bench

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"io"
	"strings"
	"testing"
	"time"
)

// scripted is a connection that returns fixed bytes and records what is written.
type scripted struct {
	io.Reader
	written bytes.Buffer
}

func (s *scripted) Write(p []byte) (int, error) { return s.written.Write(p) }
func (*scripted) Close() error                  { return nil }

func scriptedStream(frames ...[]byte) (*stream, *scripted) {
	var readers []io.Reader
	for _, f := range frames {
		readers = append(readers, bytes.NewReader(f)) // each frame arrives in a read of its own
	}
	sock := &scripted{Reader: io.MultiReader(readers...)}
	return &stream{sock: sock, in: bufio.NewReader(sock)}, sock
}

func wireFrame(kind uint32, data string) []byte {
	return append(binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(nil, uint32(4+len(data))), kind), data...)
}

func TestProducerCountsOnlyAcknowledgements(t *testing.T) {
	ok := wireFrame(frameResponse, "OK")
	l := &closedLoop{Workload: Workload{Window: 2}, topic: "t", size: 1}
	s, sock := scriptedStream(ok, wireFrame(frameResponse, "_heartbeat_"), ok)
	latencies, err := l.produce(s, time.Time{})
	if want := strings.Repeat("PUB t\n\x00\x00\x00\x01x", 2) + "NOP\n"; err != nil || len(latencies) != 2 || l.completed() != 2 || sock.written.String() != want {
		t.Errorf("%d latencies, %d messages, error %v, sent %q", len(latencies), l.completed(), err, &sock.written)
	}
	s, _ = scriptedStream(ok, wireFrame(frameError, "E_PUB_FAILED the disk is full"))
	if _, err := l.produce(s, time.Time{}); err == nil || !strings.Contains(err.Error(), "the disk is full") {
		t.Errorf("a refused publish gives the error %v", err)
	}
}

func TestConsumerFinishesMessagesLargerThanItsBuffer(t *testing.T) {
	const id = "0123456789abcdef"
	message := wireFrame(frameMessage, strings.Repeat("\x00", idStart)+id+strings.Repeat("x", 100_000))
	l := &closedLoop{Workload: Workload{Consumers: 1}}
	s, sock := scriptedStream(message, message)
	if err := l.consume(s); err == nil || l.completed() != 2 || sock.written.String() != strings.Repeat("FIN "+id+"\n", 2) {
		t.Errorf("%d messages, error %v, sent %q", l.completed(), err, &sock.written)
	}
}

func FuzzFrames(f *testing.F) {
	f.Add(wireFrame(frameMessage, "short"))
	f.Add([]byte("HTTP/1.1 400 Bad Request\r\n"))
	f.Fuzz(func(t *testing.T, input []byte) {
		l := &closedLoop{Workload: Workload{Consumers: 1}}
		s, _ := scriptedStream(input)
		if err := l.consume(s); err == nil || l.completed() > int64(len(input)/idEnd) {
			t.Errorf("%d messages in %d bytes, error %v", l.completed(), len(input), err)
		}
	})
}
