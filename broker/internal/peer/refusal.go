package peer

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"sync"
	"time"
)

// Reason classifies a refused connection. It is the value of a metric's label.
type Reason string

// The reasons for which a connection to or from a peer is refused.
const (
	Plaintext      Reason = "plaintext"       // no TLS, although this node requires it
	TLSOff         Reason = "tls_off"         // TLS, although this node has no certificate
	NoCertificate  Reason = "no_certificate"  // TLS without a certificate
	Untrusted      Reason = "untrusted"       // the certificate is from an unknown authority
	Expired        Reason = "expired"         // the certificate has expired or is not valid yet
	NotANode       Reason = "not_a_node"      // the certificate is trusted, but is not a node's
	OtherCluster   Reason = "other_cluster"   // the certificate is trusted, but names another cluster
	WrongNode      Reason = "wrong_node"      // the certificate is for another node of this cluster
	OwnCertificate Reason = "own_certificate" // the other side refused this node's certificate
	BadHandshake   Reason = "handshake"       // an incoming connection's handshake failed in another way
)

const (
	// refusalInterval is the time between two identical log lines. A refused peer tries
	// again twice a second.
	refusalInterval = time.Minute

	// maxRefusalLines limits the different refusals that are logged per refusalInterval.
	maxRefusalLines = 64

	// maxRefusalText limits a logged reason, in bytes. It may quote a stranger's certificate.
	maxRefusalText = 1024
)

// refusal is an error whose Reason is known.
type refusal struct {
	reason Reason
	text   string
}

func (r *refusal) Error() string { return r.text }

func refuse(reason Reason, format string, args ...any) error {
	text := fmt.Sprintf(format, args...)
	return &refusal{reason, text[:min(len(text), maxRefusalText)]}
}

// asRefusal classifies the error of a handshake. It returns nil if the error has nothing to
// do with TLS or certificates.
func asRefusal(err error) *refusal {
	if known, ok := errors.AsType[*refusal](err); ok {
		return known
	}
	// crypto/tls does not export the type of a received alert.
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "remote error" && op.Err.Error() == "tls: bad certificate" {
		return &refusal{OwnCertificate, "the other side refused this node's certificate: it may belong to another cluster, and its log gives the reason"}
	}
	return nil
}

// refusals counts and logs the refused connections. It is safe for concurrent use.
type refusals struct {
	mu     sync.Mutex
	counts map[Reason]uint64
	logged map[string]time.Time // time of the last line, by host and text
}

// count records a refusal without logging it.
func (r *refusals) count(reason Reason) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.counts == nil {
		r.counts = map[Reason]uint64{}
	}
	r.counts[reason]++
}

// report counts a refusal of the given address, and logs it unless it was logged recently.
func (r *refusals) report(log *slog.Logger, address string, why *refusal) {
	r.count(why.reason)
	host, _, _ := net.SplitHostPort(address)
	if r.isNew(host + " " + why.text) {
		log.Warn("peer authentication failed", "kind", string(why.reason), "reason", why.text)
	}
}

func (r *refusals) isNew(line string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.logged, func(_ string, at time.Time) bool { return time.Since(at) > refusalInterval })
	if _, recent := r.logged[line]; recent || len(r.logged) == maxRefusalLines {
		return false
	}
	if r.logged == nil {
		r.logged = map[string]time.Time{}
	}
	r.logged[line] = time.Now()
	return true
}

// Refusals returns the number of connections refused since startup, for every Reason.
func (t *Transport) Refusals() map[Reason]uint64 {
	out := map[Reason]uint64{
		Plaintext: 0, TLSOff: 0, NoCertificate: 0, Untrusted: 0, Expired: 0, NotANode: 0,
		OtherCluster: 0, WrongNode: 0, OwnCertificate: 0, BadHandshake: 0,
	}
	t.refusals.mu.Lock()
	defer t.refusals.mu.Unlock()
	maps.Copy(out, t.refusals.counts)
	return out
}
