package beanstalkd

import (
	"errors"
	"net"
	"net/textproto"
	"strings"
	"testing"
	"time"

	"github.com/beanstalkd/go-beanstalk"

	"pestle/history/stream"
	"pestle/workload"
)

// A message is put into one tube per channel. It is acknowledged if every put succeeds, and
// refused only if no tube stored it.
func TestOutcomes(t *testing.T) {
	for answers, want := range map[string]workload.EventKind{
		"INSERTED 1, INSERTED 2": workload.EvAck,
		"DRAINING":               workload.EvFail,
		"JOB_TOO_BIG":            workload.EvFail,
		"INTERNAL_ERROR":         workload.EvUnknown,
		"INSERTED 1, DRAINING":   workload.EvUnknown,
		"INSERTED 1, BURIED 2":   workload.EvUnknown, // a buried job exists only in memory
		"INSERTED 1":             workload.EvUnknown, // the connection drops before the second response
		"":                       workload.EvUnknown,
	} {
		t.Run(answers, func(t *testing.T) {
			events := make(chan workload.Event, 10)
			p := System{}.open(workload.ClientConfig{
				Name: "producer-1", Brokers: []workload.Broker{{Name: "broker-1", Address: serve(t, answers)}}, Channels: []string{"single", "shared"},
			}, func(e workload.Event) { events <- e })
			p.Carry(workload.Effect{Kind: workload.FxSend, Topic: "orders", Deadline: stream.Now() + int64(time.Minute), Sends: []workload.Send{{Try: 1, Body: []byte("m")}}})
			for e := range events {
				if e.Kind == workload.EvConnected || e.Kind == workload.EvDisconnected {
					continue
				}
				if e.Kind != want {
					t.Errorf("the send ends with %d (%s), want %d", e.Kind, e.Text, want)
				}
				return
			}
		})
	}
}

// While a disk fails, every answer must reach the server, or the run would test only the first.
func TestARequeueIsSentAfterAFailedFinish(t *testing.T) {
	near, far := net.Pipe()
	defer near.Close()
	go func() {
		defer far.Close()
		server := textproto.NewConn(far)
		for _, response := range []string{"INTERNAL_ERROR", "RELEASED"} {
			_, _ = server.ReadLine()
			_ = server.PrintfLine("%s", response)
		}
	}()
	l := &link{Conn: near, client: beanstalk.NewConn(near)}
	if err := l.answer(t.Context(), 1, workload.Effect{Kind: workload.FxFinish}); !errors.Is(err, beanstalk.ErrInternal) {
		t.Errorf("the finish gave %v, want the server's error", err)
	}
	if err := l.answer(t.Context(), 2, workload.Effect{Kind: workload.FxRequeue}); err != nil {
		t.Errorf("the requeue gave %v", err)
	}
}

// serve starts a mock server that sends the given responses to the puts on one connection,
// and then closes it.
func serve(t *testing.T, answers string) (address string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		c := textproto.NewConn(conn)
		left := strings.Split(answers, ", ")
		for {
			line, err := c.ReadLine()
			tube, use := strings.CutPrefix(line, "use ")
			switch {
			case err != nil, !use && (len(left) == 0 || left[0] == ""):
				return
			case use:
				err = c.PrintfLine("USING %s", tube)
			default:
				_, _ = c.ReadLine() // skip the job's first line, which identifies the send
				_, _ = c.ReadLine()
				err = c.PrintfLine("%s", left[0])
				left = left[1:]
			}
			if err != nil {
				return
			}
		}
	}()
	return l.Addr().String()
}
