package nsq

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
)

func offering() Limits {
	limits := DefaultLimits()
	limits.TLS, limits.Snappy, limits.Deflate = true, true, true
	return limits
}

func identifyWith(fields string) string {
	return "IDENTIFY\n" + sized(`{"feature_negotiation":true,`+fields+`}`)
}

func (tr *transcript) wantEnd(t *testing.T, prefix string) {
	t.Helper()
	if n := len(tr.lines); n < 2 || !strings.HasPrefix(tr.lines[n-2], prefix) || !tr.hung {
		t.Errorf("got %q, want it to end with %q and a hang-up", tr.lines, prefix)
	}
}

func TestLayersAreNegotiated(t *testing.T) {
	nine := offering()
	nine.MaxDeflateLevel = 9
	for _, c := range []struct {
		limits   Limits
		fields   string
		want     Upgrade
		declined bool
	}{
		{offering(), `"tls_v1":true`, Upgrade{TLS: true}, false},
		{offering(), `"tls_v1":true,"snappy":true`, Upgrade{TLS: true, Snappy: true}, false},
		{offering(), `"deflate":true`, Upgrade{DeflateLevel: 6}, false},
		{offering(), `"deflate":true,"deflate_level":1`, Upgrade{DeflateLevel: 1}, false},
		{offering(), `"deflate":true,"deflate_level":-3`, Upgrade{DeflateLevel: 6}, false},
		{offering(), `"deflate":true,"deflate_level":9`, Upgrade{DeflateLevel: 6}, false},
		{nine, `"deflate":true,"deflate_level":257`, Upgrade{DeflateLevel: 9}, false},
		{offering(), `"deflate_level":3`, Upgrade{}, false},
		{offering(), `"tls_v1":true,"snappy":true,"feature_negotiation":false`, Upgrade{}, true},
		{DefaultLimits(), `"tls_v1":true,"deflate":true`, Upgrade{}, true},
	} {
		tr := newTranscript(c.limits)
		tr.feed(Magic + identifyWith(c.fields))
		got, ok := tr.TakeUpgrade()
		if got != c.want || ok != (c.want != Upgrade{}) || tr.Identity().DeclinedTLS != c.declined {
			t.Errorf("%s: got %+v, %v, declined %v", c.fields, got, ok, tr.Identity().DeclinedTLS)
		}
		var told Negotiated
		_ = json.Unmarshal([]byte(strings.TrimPrefix(tr.lines[1], "> ")), &told) // a plain OK announces nothing
		if told.TLS != got.TLS || told.Snappy != got.Snappy || told.Deflate != (got.DeflateLevel > 0) || told.Deflate && told.DeflateLevel != int64(got.DeflateLevel) {
			t.Errorf("%s: the layers are %+v, but the response is %s", c.fields, got, tr.lines[1])
		}
	}
}

func TestPlainInputAfterIdentifyIsNeverExecuted(t *testing.T) {
	const pub = "PUB t\n\x00\x00\x00\x01x"
	identify := Magic + identifyWith(`"tls_v1":true`)
	for _, parts := range [][]string{{identify + pub}, {identify, pub}} {
		tr := newTranscript(offering())
		for _, part := range parts {
			tr.feed(part)
		}
		tr.wantEnd(t, "! E_IDENTIFY_FAILED a client that asks for TLS or compression must wait")
		if _, ok := tr.TakeUpgrade(); ok {
			t.Error("a refused connection is upgraded")
		}
	}

	tr := newTranscript(offering())
	tr.feed(identify)
	tr.TakeUpgrade()
	tr.lines = nil
	tr.Heartbeat()
	tr.feed(pub)
	if !slices.Equal(tr.lines, []string{"hang up"}) {
		t.Errorf("during the handshake: %q, want a silent hang-up", tr.lines)
	}
}

func TestUpgradeWaitsForEarlierResponses(t *testing.T) {
	s := NewSession(offering(), "a:1")
	s.Feed([]byte(Magic + "PUB t\n" + sized("x") + identifyWith(`"snappy":true`)))
	pub, _ := s.Next()
	s.Next()
	if _, ok := s.TakeUpgrade(); ok {
		t.Fatal("the upgrade overtook the response to a PUB")
	}
	s.Reply(pub.Slot, OK)
	if _, ok := s.TakeUpgrade(); !ok || len(frames(s.TakeOutput())) != 2 {
		t.Fatal("the upgrade does not follow both responses")
	}
	if _, ok := s.TakeUpgrade(); ok {
		t.Error("the upgrade was reported twice")
	}
}

func TestRequiredTLSAllowsOnlyIdentify(t *testing.T) {
	limits := offering()
	limits.TLSRequired = true
	for _, transport := range []Transport{{}, {Snappy: true}} {
		for _, verb := range []string{"PUB", "MPUB", "DPUB", "PUB_EXT", "SUB", "AUTH", "NOP"} {
			tr := newTranscript(limits)
			tr.Upgraded(transport)
			tr.feed(Magic + verb + " t c\n")
			tr.wantEnd(t, "! E_INVALID cannot "+verb+" in current state (TLS required)")
		}
	}

	tr := newTranscript(limits)
	tr.feed(Magic + identifyWith(`"tls_v1":true`))
	tr.TakeUpgrade()
	tr.Upgraded(Transport{TLS: true})
	tr.feed(identifyWith(`"client_id":"again"`) + "PUB t\n" + sized("x"))
	if last := tr.lines[len(tr.lines)-1]; last != "> OK" || !tr.Transport().TLS {
		t.Errorf("over TLS: %q", tr.lines)
	}
	tr.feed(identifyWith(`"tls_v1":true`))
	tr.wantEnd(t, "! E_IDENTIFY_FAILED IDENTIFY cannot change TLS or compression a second time")
}

// Whatever a client sends in plain text to a server that requires TLS, nothing but IDENTIFY
// is executed, not even once the handshake is complete.
func FuzzUpgrade(f *testing.F) {
	for _, fields := range []string{`"tls_v1":true`, `"tls_v1":true,"deflate":true,"deflate_level":9`, `"snappy":true`} {
		f.Add([]byte(Magic+identifyWith(fields)), []byte{3})
		f.Add([]byte(Magic+identifyWith(fields)+"PUB t\n"+sized("x")), []byte{})
		f.Add([]byte(Magic+identifyWith(fields)+"NOP\n"), []byte{0})
	}
	f.Fuzz(func(t *testing.T, in, cuts []byte) {
		limits := offering()
		limits.TLSRequired, limits.MaxBodySize = true, 256
		s := NewSession(limits, "a:1")
		var upgrade Upgrade
		run := func(p []byte) {
			s.Feed(p)
			for c, ok := s.Next(); ok; c, ok = s.Next() {
				if c.Kind != CmdIdentify {
					t.Fatalf("executed %+v", c)
				}
			}
			if out := s.TakeOutput(); upgrade != (Upgrade{}) && len(out) > 0 {
				t.Fatalf("sent %q during the handshake", out)
			}
			if u, ok := s.TakeUpgrade(); ok {
				upgrade = u
			}
			if s.Buffered() > maxLine+4+256 || upgrade != (Upgrade{}) && s.Buffered() > 0 || upgrade.DeflateLevel > 6 {
				t.Fatalf("%d bytes are buffered; upgrade: %+v", s.Buffered(), upgrade)
			}
		}
		chunks(in, cuts, run)
		s.Upgraded(Transport{TLS: upgrade.TLS})
		run(nil)
	})
}
