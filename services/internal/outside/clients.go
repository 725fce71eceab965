package outside

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"sync"
)

// This file finds the clients whose calls the stand-in cannot answer.

// route is the way of a call.
type route struct {
	service string // "" for a client of Pestle's
	host    string
	port    uint16
}

// conduct is a set of things that the clients on a route have done.
type conduct uint8

const (
	trusted            conduct = 1 << iota // sent a request over TLS
	sentAlert                              // rejected a handshake
	hungUp                                 // closed a connection with TLS, which a fault can also cause
	spokeOtherProtocol                     // wanted neither HTTP nor SMTP
)

// maxRefusals limits the sentences of Refusals.
const maxRefusals = 10

type clients struct {
	mu      sync.Mutex
	conduct map[route]conduct
}

func (c *clients) note(r route, seen conduct) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.conduct == nil {
		c.conduct = map[route]conduct{}
	}
	c.conduct[r] |= seen
}

// isAlert reports whether a handshake has failed because the client rejected it. OpenSSL does not
// encrypt that alert, so the server cannot authenticate it.
func isAlert(err error) bool {
	return strings.Contains(err.Error(), "remote error") || strings.Contains(err.Error(), "bad record MAC")
}

// Refusals returns a sentence with a remedy for each service and host whose calls cannot be answered.
// Mostly the client has refused the certificate.
func (s *StandIn) Refusals() (sentences []string) {
	if s == nil {
		return nil
	}
	s.clients.mu.Lock()
	defer s.clients.mu.Unlock()
	for r, seen := range s.clients.conduct {
		who := "The service " + cmp.Or(r.service, "that sends the inputs")
		switch {
		case seen&spokeOtherProtocol != 0:
			sentences = append(sentences, fmt.Sprintf("%s connected to %s:%d, but Pestle answers only HTTP and SMTP for outside hosts; make that server a service of the project.", who, r.host, r.port))
		case seen&sentAlert != 0:
			sentences = append(sentences, fmt.Sprintf("%s refused Pestle's certificate for %s; %s.", who, r.host, s.trustRemedy()))
		case seen == hungUp:
			sentences = append(sentences, fmt.Sprintf("%s began TLS with %s but sent no request, so it probably refused Pestle's certificate; %s.", who, r.host, s.trustRemedy()))
		}
	}
	slices.Sort(sentences)
	sentences = slices.Compact(sentences)
	return sentences[:min(len(sentences), maxRefusals)]
}

func (s *StandIn) trustRemedy() string {
	return fmt.Sprintf("its client ignores SSL_CERT_FILE, so give it a URL with http://, or make it trust %s (for Java, set JAVA_TOOL_OPTIONS=-Djavax.net.ssl.trustStore=%s)",
		path.Join(s.options.TrustDir, PEMFile), path.Join(s.options.TrustDir, JavaFile))
}
