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

	wire "pestle/broker/nsq"
	"pestle/history"
	"pestle/internal/direct"
	"pestle/systems/adapter"
	"pestle/systems/internal/secure"
	"pestle/systems/target"
	"pestle/workload"
)

// publisher publishes over HTTP, like a script that uses no client library, and moves to
// the next broker after a failure. It also imitates misbehaving scripts: it periodically
// leaves an upload hanging or streams an oversized body.
type publisher struct {
	*adapter.Links
	brokers []workload.Broker
	auth    *target.Auth
	largest int64 // the brokers' message size limit in bytes; 0 if unknown
	turn    atomic.Int64
	calls   atomic.Int64

	mu   sync.Mutex
	hung []net.Conn
}

const (
	hangEvery      = 32 // start a hanging upload once per this many publishes
	oversizedEvery = 5  // stream an oversized body once per this many publishes
	maxHung        = 32 // maximum number of hanging uploads per producer
)

func openPublisher(auth *target.Auth, config workload.ClientConfig, report func(workload.Event)) workload.Client {
	p := &publisher{Links: adapter.NewLinks(report), brokers: config.Brokers, auth: secure.AuthOf(auth, config.Certificates), largest: config.Largest}
	return adapter.Implementing(httpProducer{adapter.NewProducer(report, p.publish), p}, target.Defer, target.Batch, target.BadPublish, target.OtherTopics)
}

func (p *publisher) publish(ctx context.Context, e workload.Effect) ([]string, error) {
	turn := p.turn.Load()
	to := p.brokers[int(turn)%len(p.brokers)]
	if n := p.calls.Add(1); n%hangEvery == 0 {
		p.hang(ctx, to.Address, e.Topic)
	} else if n%oversizedEvery == 0 && p.largest > 0 {
		p.sendOversized(ctx, to.Address, e.Topic)
	}
	err := p.post(ctx, to.Address, e)
	if err == nil {
		p.Up(to.Name)
	} else if p.turn.CompareAndSwap(turn, turn+1) {
		p.Down(to.Name, err.Error())
	}
	return nil, err
}

// endpoint returns the HTTP port, at host, of the broker with a TCP address.
func (p *publisher) endpoint(address, host string) secure.Endpoint {
	to := workload.Broker{Address: host}
	for _, b := range p.brokers {
		if b.Address == address {
			to.Known = b.Known
		}
	}
	return secure.Broker(to, p.auth)
}

// hang starts an upload and never completes it.
func (p *publisher) hang(ctx context.Context, address, topic string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	host, err := httpOf(address)
	if err != nil || len(p.hung) >= maxHung {
		return
	}
	conn, err := p.endpoint(address, host).Dial(ctx)
	if err != nil {
		return // the real publish that follows reports the failure
	}
	fmt.Fprintf(conn, "POST /pub?topic=%s HTTP/1.1\r\nHost: %s\r\nContent-Length: 100\r\n\r\nso far", topic, host)
	p.hung = append(p.hung, conn)
}

// sendOversized uploads a message that is one byte too large, without a Content-Length. If
// the broker stores any of it, the checker sees a delivery that was never published.
func (p *publisher) sendOversized(ctx context.Context, address, topic string) {
	body := io.MultiReader(bytes.NewReader(make([]byte, p.largest+1)))   // MultiReader hides the length from net/http
	_ = p.call(ctx, address, "/pub", url.Values{"topic": {topic}}, body) // the real publish that follows reports any broker failure
}

// httpOf returns a broker's HTTP address, which is always the port after its TCP address.
// For external brokers, which Pestle did not start, that port belongs to the harness's
// proxy.
func httpOf(address string) (string, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return "", err
	}
	number, err := strconv.Atoi(port)
	return net.JoinHostPort(host, strconv.Itoa(number+1)), err
}

// post publishes a send over HTTP. address is the broker's TCP address, from which the HTTP
// address is derived.
func (p *publisher) post(ctx context.Context, address string, e workload.Effect) error {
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
	return p.call(ctx, address, path, query, bytes.NewReader(body))
}

func (p *publisher) call(ctx context.Context, address, path string, query url.Values, body io.Reader) error {
	host, err := httpOf(address)
	if err != nil {
		return err
	}
	to := url.URL{Scheme: "http", Host: host, Path: path, RawQuery: query.Encode()}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, to.String(), body)
	if err != nil {
		return err
	}
	answer, err := p.endpoint(address, host).Do(direct.Client(0), request)
	if dial, ok := errors.AsType[*net.OpError](err); ok && dial.Op == "dial" {
		return adapter.Refused(err)
	}
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	return outcome(answer)
}

// outcome converts an HTTP response to the result of a publish. A status below 500 is a
// refusal, and so is an error code that says that the broker stored nothing.
func outcome(answer *http.Response) error {
	const most = 4 << 10
	text, err := io.ReadAll(io.LimitReader(answer.Body, most))
	if err != nil || answer.StatusCode == http.StatusOK {
		return err
	}
	var body struct{ Message string }
	err = errors.New(answer.Status)
	if json.Unmarshal(text, &body) == nil && body.Message != "" {
		err = adapter.Because(history.CauseErrorCode, errors.New(body.Message))
	}
	code, _, _ := strings.Cut(body.Message, " ")
	if answer.StatusCode < http.StatusInternalServerError || !wire.Code(code).Info().Unknown {
		return adapter.Refused(err)
	}
	return err
}

// lines encodes messages one per line, for /mpub. It returns nil if a message contains a
// newline.
func lines(sends []workload.Send) (body []byte) {
	for _, s := range sends {
		if bytes.IndexByte(s.Body, '\n') >= 0 {
			return nil
		}
		body = fmt.Appendf(body, "%s\n", s.Body)
	}
	return bytes.TrimSuffix(body, []byte("\n")) // many clients omit the final newline
}

// framed encodes messages in MPUB's binary format: the count, then each message prefixed
// with its size.
func framed(sends []workload.Send) []byte {
	body := binary.BigEndian.AppendUint32(nil, uint32(len(sends)))
	for _, s := range sends {
		body = append(binary.BigEndian.AppendUint32(body, uint32(len(s.Body))), s.Body...)
	}
	return body
}
