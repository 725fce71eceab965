package nsq

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"pestle/internal/direct"
	"pestle/systems/adapter"
	"pestle/systems/target"
	"pestle/workload"
)

// publisher publishes over HTTP, as scripts and services without a library do. It
// goes on to the next broker when one fails. Now and then such a script hangs while it
// uploads, and nobody ends it; or it pipes in more than the broker takes.
type publisher struct {
	*adapter.Links
	brokers []workload.Broker
	largest int64 // message that they take, in bytes; 0: it is not known
	turn    atomic.Int64
	calls   atomic.Int64

	mu   sync.Mutex
	hung []net.Conn
}

const (
	hangEvery = 32 // publishes
	pipeEvery = 5  // likewise
	mostHung  = 32 // uploads of one producer
)

func openPublisher(config workload.ClientConfig, report func(workload.Event)) workload.Client {
	p := &publisher{Links: adapter.NewLinks(report), brokers: config.Brokers, largest: config.Largest}
	return adapter.Implementing(httpProducer{adapter.NewProducer(report, p.publish), p}, target.Defer, target.Batch, target.BadPublish, target.OtherTopics)
}

func (p *publisher) publish(ctx context.Context, e workload.Effect) ([]string, error) {
	turn := p.turn.Load()
	to := p.brokers[int(turn)%len(p.brokers)]
	if n := p.calls.Add(1); n%hangEvery == 0 {
		p.hang(ctx, to.Address, e.Topic)
	} else if n%pipeEvery == 0 && p.largest > 0 {
		p.pipe(ctx, to.Address, e.Topic)
	}
	err := post(ctx, to.Address, e)
	if err == nil {
		p.Up(to.Name)
	} else if p.turn.CompareAndSwap(turn, turn+1) {
		p.Down(to.Name, err.Error())
	}
	return nil, err
}

// hang begins an upload that never ends.
func (p *publisher) hang(ctx context.Context, address, topic string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	host, err := httpOf(address)
	if err != nil || len(p.hung) >= mostHung {
		return
	}
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", host)
	if err != nil {
		return // the publish beside it finds out
	}
	fmt.Fprintf(conn, "POST /pub?topic=%s HTTP/1.1\r\nHost: %s\r\nContent-Length: 100\r\n\r\nso far", topic, host)
	p.hung = append(p.hung, conn)
}

// pipe uploads a message that is too large by a byte, without saying its length before. A
// broker that stores any of it delivers what nobody has published.
func (p *publisher) pipe(ctx context.Context, address, topic string) {
	body := io.MultiReader(bytes.NewReader(make([]byte, p.largest+1))) // which hides the length
	_ = call(ctx, address, "/pub", url.Values{"topic": {topic}}, body) // the publish beside it tells how the broker is
}

// httpOf returns the HTTP address of a broker, given its TCP address. Every host provides
// HTTP at the next port; for target.running that is a port of the harness's proxy.
func httpOf(address string) (string, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return "", err
	}
	number, err := strconv.Atoi(port)
	return net.JoinHostPort(host, strconv.Itoa(number+1)), err
}

// post publishes at the broker with an address of NSQ's protocol.
func post(ctx context.Context, address string, e workload.Effect) error {
	path, query, body := "/pub", url.Values{"topic": {e.Topic}}, e.Sends[0].Body
	if e.Delay > 0 {
		query.Set("defer", strconv.FormatInt(e.Delay/1e6, 10))
	}
	if len(e.Sends) > 1 {
		path, body = "/mpub", lines(e.Sends)
		if body == nil {
			body = framed(e.Sends)
			query.Set("binary", "true")
		}
	}
	return call(ctx, address, path, query, bytes.NewReader(body))
}

func call(ctx context.Context, address, path string, query url.Values, body io.Reader) error {
	host, err := httpOf(address)
	if err != nil {
		return err
	}
	to := url.URL{Scheme: "http", Host: host, Path: path, RawQuery: query.Encode()}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, to.String(), body)
	if err != nil {
		return err
	}
	answer, err := direct.Client(0).Do(request)
	if dial, ok := errors.AsType[*net.OpError](err); ok && dial.Op == "dial" {
		return adapter.Refused(err)
	}
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	return outcome(answer)
}

// outcome says what a publish has come to. The broker has stored nothing when the call
// was wrong, or when it has no majority behind it.
func outcome(answer *http.Response) error {
	const most = 4 << 10
	text, err := io.ReadAll(io.LimitReader(answer.Body, most))
	if err != nil || answer.StatusCode == http.StatusOK {
		return err
	}
	var said struct{ Message string }
	if json.Unmarshal(text, &said) != nil {
		said.Message = answer.Status
	}
	err = errors.New(said.Message)
	if answer.StatusCode < http.StatusInternalServerError || strings.HasPrefix(said.Message, "READ_ONLY_DEGRADED") {
		return adapter.Refused(err)
	}
	return err
}

// lines writes a message on each line; nil: one has a line break.
func lines(sends []workload.Send) (body []byte) {
	for _, s := range sends {
		if bytes.IndexByte(s.Body, '\n') >= 0 {
			return nil
		}
		body = fmt.Appendf(body, "%s\n", s.Body)
	}
	return bytes.TrimSuffix(body, []byte("\n")) // many leave the last one out
}

// framed writes messages as MPUB does: how many, then the size of each before it.
func framed(sends []workload.Send) []byte {
	body := binary.BigEndian.AppendUint32(nil, uint32(len(sends)))
	for _, s := range sends {
		body = append(binary.BigEndian.AppendUint32(body, uint32(len(s.Body))), s.Body...)
	}
	return body
}
