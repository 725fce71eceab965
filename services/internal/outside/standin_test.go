package outside

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/smtp"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"pestle/services"
)

var worker = netip.MustParseAddr("10.0.0.2")

// world is a stand-in whose connections are pipes.
type world struct {
	*StandIn
	t     *testing.T
	roots *x509.CertPool
}

func newWorld(t *testing.T, o Options) *world {
	t.Helper()
	o.ServiceAt = func(netip.Addr) string { return "worker" }
	s, err := New(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	s.hosts.subnets = []*subnet{newSubnet(netip.MustParsePrefix("10.0.0.3/24"), func(netip.Addr) error { return nil })}
	w := &world{StandIn: s, t: t, roots: x509.NewCertPool()}
	w.roots.AppendCertsFromPEM(s.Authority().PEM())
	return w
}

// serverEnd is the stand-in's end of a pipe. As with a socket, a write does not wait for the reader.
type serverEnd struct {
	net.Conn
	local   netip.AddrPort
	written chan []byte
}

func (c serverEnd) LocalAddr() net.Addr  { return net.TCPAddrFromAddrPort(c.local) }
func (c serverEnd) RemoteAddr() net.Addr { return &net.TCPAddr{IP: worker.AsSlice(), Port: 50000} }

func (c serverEnd) Write(p []byte) (int, error) {
	c.written <- append([]byte{}, p...)
	return len(p), nil
}

// SetWriteDeadline does nothing. TLS calls it as it closes, which would drop the data that is still queued.
func (c serverEnd) SetWriteDeadline(time.Time) error { return nil }

// Close closes the pipe after all that has been written.
func (c serverEnd) Close() error {
	c.written <- nil
	return nil
}

func (w *world) dial(_ context.Context, _, address string) (net.Conn, error) {
	host, port, _ := net.SplitHostPort(address)
	number, err := strconv.ParseUint(port, 10, 16)
	client, server := net.Pipe()
	end := serverEnd{server, netip.AddrPortFrom(w.hosts.addressOf(host, worker), uint16(number)), make(chan []byte, 1000)}
	w.t.Cleanup(func() { client.Close() })
	go w.serve(end)
	go func() {
		for {
			select {
			case data := <-end.written:
				if data == nil {
					server.Close()
				}
				_, _ = server.Write(data)
			case <-w.t.Context().Done():
				return
			}
		}
	}()
	return client, err
}

// request returns the status and the body of the response, or the error.
func (w *world) request(call, body string, headers ...string) string {
	method, url, _ := strings.Cut(call, " ")
	r, err := http.NewRequestWithContext(w.t.Context(), method, url, strings.NewReader(body))
	if err != nil {
		w.t.Fatal(err)
	}
	for pair := range slices.Chunk(headers, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	transport := &http.Transport{DialContext: w.dial, DisableKeepAlives: true, TLSClientConfig: &tls.Config{RootCAs: w.roots, MinVersion: tls.VersionTLS12}}
	response, err := transport.RoundTrip(r)
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	return strings.TrimSpace(fmt.Sprint(response.StatusCode, " ", string(text), " ", response.Header.Get("Location")))
}

// listing returns the calls that the only pattern selects.
func (w *world) listing() []byte {
	for pattern := range w.journal.listings {
		return w.Effects(pattern)
	}
	return nil
}

func (w *world) effects() int { return bytes.Count(w.listing(), []byte("\n")) }

func TestAnyHostAndPortAnswers(t *testing.T) {
	w := newWorld(t, Options{})
	for i, url := range []string{"http://a.example/", "https://a.example/", "http://b.example:4711/", "https://b.example:4711/", "https://smtp-api.example/"} {
		if got, want := w.request("GET "+url, ""), fmt.Sprintf(`200 {"id":"out%06d"`, i+1); !strings.HasPrefix(got, want) {
			t.Errorf("%s answers %s, want %s", url, got, want)
		}
	}
}

func TestTheFirstMatchingResponseApplies(t *testing.T) {
	w := newWorld(t, Options{Responses: []services.OutsideResponse{
		{To: "POST pay.example/v1/charges", Status: 201, Body: "ch_{new_id}", Headers: map[string]string{"Location": "/{new_id}"}},
		{To: "* pay.example", Status: 404},
	}})
	if got, want := w.request("POST https://PAY.example:8443/v1/charges?x=1", ""), "201 ch_out000001 /out000001"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := w.request("GET https://pay.example/v1/charges", ""); got != "404" {
		t.Errorf("got %q, want 404", got)
	}
}

func gzipped(text string) string {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_, _ = w.Write([]byte(text))
	_ = w.Close()
	return b.String()
}

const form = "application/x-www-form-urlencoded"

func TestAnIDIsFoundAnywhereInARequest(t *testing.T) {
	for name, r := range map[string]struct {
		url, body string
		headers   []string
	}{
		"path":       {url: "/order%2D7"},
		"query":      {url: "/?note=100%&id=order%2D7"},
		"header":     {headers: []string{"X-Order", "order-7"}},
		"lines":      {body: "{\n\"id\":\r\n\"order-7\"}"},
		"form":       {body: "id=order%2D7", headers: []string{"Content-Type", form}},
		"compressed": {body: gzipped("id=order%2D7"), headers: []string{"Content-Type", form, "Content-Encoding", "gzip"}},
	} {
		w := newWorld(t, Options{Effects: []services.CallPattern{"POST pay.example"}})
		w.request("POST http://pay.example"+r.url, r.body, r.headers...)
		if listing := w.listing(); w.effects() != 1 || !bytes.Contains(listing, []byte("order-7")) {
			t.Errorf("%s: the listing is %q, want one line with order-7", name, listing)
		}
	}
}

func TestACallOmitsItsLoginAndItsLength(t *testing.T) {
	w := newWorld(t, Options{})
	w.request("POST https://pay.example/charges", "seven", "Authorization", "Bearer secret", "Idempotency-Key", "k")
	want := []Call{{Service: "worker", Method: "POST", Host: "pay.example", Path: "/charges", Text: "POST pay.example/charges Idempotency-Key: k seven", Key: "k"}}
	if got := w.Calls(); !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestCallsWithOneKeyAreOneEffect(t *testing.T) {
	for name, test := range map[string]struct {
		body    string
		headers []string
		effects int
	}{
		"no key":        {effects: 2},
		"a request id":  {headers: []string{"X-Request-Id", "k"}, effects: 2},
		"an empty key":  {headers: []string{"Idempotency-Key", ""}, effects: 2},
		"a flag":        {body: `{"idempotent": "yes"}`, effects: 2},
		"the header":    {headers: []string{"Idempotency-Key", "k"}, effects: 1},
		"with a prefix": {headers: []string{"X-Idempotency-Key", "k"}, effects: 1},
		"PayPal's":      {headers: []string{"PayPal-Request-Id", "k"}, effects: 1},
		"in JSON":       {body: `{"idempotency_key": 7}`, effects: 1},
		"in a form":     {body: "ClientToken=k", headers: []string{"Content-Type", form}, effects: 1},
	} {
		w := newWorld(t, Options{Effects: []services.CallPattern{"POST pay.example/charges"}})
		w.request("POST http://pay.example/customers", test.body, test.headers...)
		first := w.request("POST http://pay.example/charges", test.body, test.headers...)
		second := w.request("POST http://pay.example/charges", test.body, test.headers...)
		if got := w.effects(); got != test.effects {
			t.Errorf("%s: there are %d effects, want %d", name, got, test.effects)
		}
		if same := first == second; same != (test.effects == 1) {
			t.Errorf("%s: the responses are %s and %s", name, first, second)
		}
	}
}

func TestHalfARequestIsNoCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, Options{})
		conn, _ := w.dial(t.Context(), "", "pay.example:80")
		fmt.Fprint(conn, "POST /order-7 HTTP/1.1\r\nHost: pay.example\r\nContent-Length: 9\r\n\r\nhalf")
		conn.Close()
		synctest.Wait()
		if calls := w.Calls(); len(calls) > 0 {
			t.Errorf("the calls are %v", calls)
		}
	})
}

func TestACertificateOutlastsSkippedTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, Options{})
		w.request("GET https://pay.example", "")
		time.Sleep(30 * 24 * time.Hour)
		if got := w.request("GET https://pay.example", ""); !strings.HasPrefix(got, "200") {
			t.Error(got)
		}
	})
}

func TestRefusalsNameTheServiceAndTheHost(t *testing.T) {
	hangUp := func(w *world) {
		conn, _ := w.dial(w.t.Context(), "", "pay.example:443")
		secure := tls.Client(conn, &tls.Config{RootCAs: w.roots, ServerName: "pay.example", MinVersion: tls.VersionTLS12})
		_ = secure.HandshakeContext(w.t.Context())
		conn.Close()
	}
	for name, test := range map[string]struct {
		client func(*world)
		want   string
	}{
		"an alert": {func(w *world) {
			w.roots = x509.NewCertPool()
			w.request("GET https://pay.example", "")
		}, "The service worker refused Pestle's certificate for pay.example; "},
		"no request": {hangUp, "The service worker began TLS with pay.example but sent no request"},
		"a crash among requests": {func(w *world) {
			hangUp(w)
			w.request("GET https://pay.example", "")
		}, ""},
		"PostgreSQL": {func(w *world) {
			conn, _ := w.dial(w.t.Context(), "", "db.example:5432")
			fmt.Fprint(conn, "\x00\x00\x00\x08")
		}, "The service worker connected to db.example:5432, but"},
		"MySQL": {func(w *world) { _, _ = w.dial(w.t.Context(), "", "db.example:3306") }, "The service worker connected to db.example:3306, but"},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, Options{})
			test.client(w)
			synctest.Wait()
			got := strings.Join(w.Refusals(), "\n")
			if !strings.HasPrefix(got, test.want) || test.want == "" && got != "" {
				t.Errorf("%s: got %q, want %q", name, got, test.want)
			}
		})
	}
}

// login is the mechanism LOGIN, which net/smtp lacks.
type login struct{}

func (login) Start(*smtp.ServerInfo) (string, []byte, error) { return "LOGIN", nil, nil }

func (login) Next(_ []byte, more bool) ([]byte, error) {
	if more {
		return []byte("any"), nil
	}
	return nil, nil
}

func (w *world) sendMail(port string, auth smtp.Auth) error {
	conn, _ := w.dial(w.t.Context(), "", "mail.example:"+port)
	config := &tls.Config{RootCAs: w.roots, ServerName: "mail.example", MinVersion: tls.VersionTLS12}
	if port == "465" {
		conn = tls.Client(conn, config)
	}
	c, err := smtp.NewClient(conn, "mail.example")
	if err == nil && port == "587" {
		err = c.StartTLS(config)
	}
	if err != nil {
		return err
	}
	if err := errors.Join(c.Auth(auth), c.Mail("shop@example.org"), c.Rcpt("order-7@example.org")); err != nil {
		return err
	}
	data, err := c.Data()
	if err != nil {
		return err
	}
	fmt.Fprint(data, "Subject: Thanks\r\n\r\nHello\r\n")
	return data.Close()
}

func TestMailIsAccepted(t *testing.T) {
	for port, auth := range map[string]smtp.Auth{"25": smtp.CRAMMD5Auth("a", "b"), "465": smtp.PlainAuth("", "a", "b", "mail.example"), "587": login{}} {
		w := newWorld(t, Options{Effects: []services.CallPattern{"MAIL *"}})
		if err := w.sendMail(port, auth); err != nil {
			t.Errorf("port %s: %v", port, err)
		}
		if got, want := string(w.listing()), "MAIL mail.example shop@example.org order-7@example.org Subject: Thanks Hello\n"; got != want {
			t.Errorf("port %s: got %q, want %q", port, got, want)
		}
		if refusals := w.Refusals(); len(refusals) > 0 {
			t.Errorf("port %s: %v", port, refusals)
		}
	}
}

var mails = []string{
	"no header, but order-7",
	"Subject: =?koi8-r?B?b3JkZXItNw==?=\r\n\r\n",
	"Content-Transfer-Encoding: quoted-printable\r\n\r\nord=\r\ner=2D7",
	"Content-Type: multipart/mixed; boundary=a\r\n\r\n--a\r\nContent-Type: multipart/alternative; boundary=b\r\n\r\n" +
		"--b\r\nContent-Transfer-Encoding: BASE64\r\n\r\nb3Jk\r\nZXItNw==\r\n--b--\r\n--a--\r\n",
}

func TestAnIDIsFoundAnywhereInAMail(t *testing.T) {
	for _, mail := range mails {
		if text := mailText([]byte(mail)); !strings.Contains(text, "order-7") {
			t.Errorf("%q becomes %q", mail, text)
		}
	}
}

func FuzzACallIsOneLine(f *testing.F) {
	for _, body := range append(mails, gzipped("a=%0A"), `{"idempotencyKey": "\n"}`) {
		f.Add([]byte(body))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		r := &http.Request{URL: &url.URL{RawQuery: string(body)}, Header: http.Header{"Content-Type": {form}}}
		call, _ := callOf(r, body, route{})
		for _, text := range []string{call.Text, oneLine(mailText(body))} {
			if strings.ContainsAny(text, "\r\n") {
				t.Errorf("%q has several lines", text)
			}
		}
	})
}

func query(name string, kind dnsmessage.Type) []byte {
	m := dnsmessage.Message{Questions: []dnsmessage.Question{{Name: dnsmessage.MustNewName(name), Type: kind, Class: dnsmessage.ClassINET}}}
	packed, _ := m.Pack()
	return packed
}

func smallNetwork() *hosts {
	return &hosts{
		subnets: []*subnet{newSubnet(netip.MustParsePrefix("10.0.0.3/29"), func(netip.Addr) error { return nil })},
		taken:   []netip.Addr{worker},
	}
}

func TestEachHostGetsAFreeAddress(t *testing.T) {
	h := smallNetwork()
	for _, lookup := range []struct {
		name string
		kind dnsmessage.Type
		want string
	}{
		{"a.example.", dnsmessage.TypeA, "10.0.0.5"},
		{"b.example.", dnsmessage.TypeAAAA, ""},
		{"b.example.", dnsmessage.TypeA, "10.0.0.4"},
		{"A.Example.", dnsmessage.TypeA, "10.0.0.5"},
		{"full.example.", dnsmessage.TypeA, "10.0.0.4"},
	} {
		var m dnsmessage.Message
		if err := m.Unpack(h.answer(query(lookup.name, lookup.kind), worker)); err != nil {
			t.Fatal(err)
		}
		got := ""
		for _, answer := range m.Answers {
			got += netip.AddrFrom4(answer.Body.(*dnsmessage.AResource).A).String()
		}
		if got != lookup.want {
			t.Errorf("%v of %s is %q, want %q", lookup.kind, lookup.name, got, lookup.want)
		}
	}
}

func FuzzAnAnswerHasItsQuerysID(f *testing.F) {
	f.Add(query("a.example.", dnsmessage.TypeA))
	f.Fuzz(func(t *testing.T, query []byte) {
		if answer := smallNetwork().answer(query, worker); answer != nil && !bytes.Equal(answer[:2], query[:2]) {
			t.Errorf("the answer to %x is %x", query, answer)
		}
	})
}

func TestANilStandInHasNothing(t *testing.T) {
	var s *StandIn
	s.Close()
	if got := fmt.Sprint(s.Calls(), len(s.Effects("")), s.Refusals(), s.HostAt(worker)); got != "[] 0 []" {
		t.Errorf("got %s", got)
	}
}

func TestAPublishedPortWhoseCallsAreEffectsIsNotRelayed(t *testing.T) {
	const machine = "host.docker.internal"
	for pattern, want := range map[services.CallPattern][]uint16{
		"POST " + machine + "/charge": nil,
		"POST api.example/charge":     {1025, 8000},
		"MAIL *":                      {8000},
	} {
		s := &StandIn{options: Options{Effects: []services.CallPattern{pattern}, Surroundings: Surroundings{MachineNames: []string{machine}, Published: []uint16{1025, 8000}}}}
		relayed := slices.DeleteFunc([]uint16{1025, 8000}, func(port uint16) bool { return !s.isPublished(route{host: machine, port: port}) })
		if !slices.Equal(relayed, want) {
			t.Errorf("%s: the ports %v are relayed, want %v", pattern, relayed, want)
		}
	}
}

func TestOnlyAPublishedPortOfTheMachineLeadsToAService(t *testing.T) {
	const machine, fromService = "host.docker.internal", "from the service"
	w := newWorld(t, Options{Surroundings: Surroundings{MachineNames: []string{machine}, Published: []uint16{8000}, DialPublished: func(uint16) (net.Conn, error) {
		near, far := net.Pipe()
		go func() {
			defer far.Close()
			_, _ = http.ReadRequest(bufio.NewReader(far))
			fmt.Fprint(far, "HTTP/1.0 200 OK\r\n\r\n"+fromService)
		}()
		return near, nil
	}}})
	for address, want := range map[string]bool{machine + ":8000": true, machine + ":8080": false, "api.example:8000": false} {
		if got := w.request("GET http://"+address+"/", ""); strings.Contains(got, fromService) != want {
			t.Errorf("%s answers %q", address, got)
		}
	}
}
