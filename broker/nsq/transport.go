package nsq

import "cmp"

// defaultDeflateLevel is nsqd's default for both a client's deflate level and its limit.
const defaultDeflateLevel = 6

// DeflateLimit returns the highest deflate level that a client can get.
func (l Limits) DeflateLimit() int64 { return cmp.Or(l.MaxDeflateLevel, defaultDeflateLevel) }

// Upgrade lists the layers that IDENTIFY adds to a connection. TLS comes first, and the
// compressed stream runs inside it. The server sends one OK frame inside each new layer.
type Upgrade struct {
	TLS          bool
	Snappy       bool
	DeflateLevel uint8 // 1 to 9, or 0 without deflate
}

// Transport describes the layers of a connection. The zero value is plain TCP.
type Transport struct {
	TLS         bool
	TLSVersion  string // such as "TLS1.3"
	CipherSuite string
	CommonName  string // name in the client's certificate; empty unless it was verified

	Snappy, Deflate bool
}

// deflateLevel returns the level that the IDENTIFY response reports, even if deflate is off.
func (r identifyRequest) deflateLevel(limits Limits) int64 {
	if r.Deflate && r.DeflateLevel > 0 {
		return min(r.DeflateLevel, limits.DeflateLimit())
	}
	return min(defaultDeflateLevel, limits.DeflateLimit())
}

// agreeOnUpgrade sets id.upgrade to the requested layers that the server offers. The argument
// pipelined reports whether more input follows the IDENTIFY.
func (s *Session) agreeOnUpgrade(id *Identity, asked identifyRequest, pipelined bool) *refusal {
	id.deflateLevel = asked.deflateLevel(s.limits)
	if asked.FeatureNegotiation {
		id.upgrade = Upgrade{TLS: asked.TLS && s.limits.TLS, Snappy: asked.Snappy && s.limits.Snappy}
		if asked.Deflate && s.limits.Deflate {
			id.upgrade.DeflateLevel = uint8(id.deflateLevel)
		}
	}
	id.DeclinedTLS = asked.TLS && !id.upgrade.TLS && !s.transport.TLS
	switch {
	case id.upgrade == Upgrade{}:
		return nil
	case s.transport != Transport{}:
		return refuse(CodeIdentifyFailed, "IDENTIFY cannot change TLS or compression a second time")
	case pipelined:
		return inputBeforeUpgrade()
	}
	return nil
}

// inputBeforeUpgrade refuses plain bytes after an IDENTIFY that adds a layer. Anyone on the
// network could have inserted them, and they would be executed as if they came through TLS.
func inputBeforeUpgrade() *refusal {
	return refuse(CodeIdentifyFailed, "a client that asks for TLS or compression must wait for the response to IDENTIFY before it sends more")
}

// upgrading reports whether an IDENTIFY has added layers that are not in place yet.
func (s *Session) upgrading() bool { return s.upgrade != Upgrade{} }

// TakeUpgrade reports, once, that the output up to now ends with an IDENTIFY response that
// announces new layers. The caller must send that output as it is, add the layers, and then
// call Upgraded. Until then the session has no output, and any input ends it.
func (s *Session) TakeUpgrade() (Upgrade, bool) {
	if !s.upgrading() || s.switching || s.stopped || len(s.responses) > 0 {
		return Upgrade{}, false
	}
	s.switching = true
	return s.upgrade, true
}

// Upgraded records that the layers from TakeUpgrade are in place, and that their OK frames
// were sent.
func (s *Session) Upgraded(t Transport) {
	s.transport, s.upgrade, s.switching = t, Upgrade{}, false
}

// Transport returns the layers that are in place.
func (s *Session) Transport() Transport { return s.transport }
