package secret

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"html"
	"net/url"
	"strconv"
	"strings"
	"testing"
	"unicode/utf8"

	"pgregory.net/rapid"
)

func hiderOf(variables ...string) *Hider {
	var f Finder
	for _, pair := range variables {
		name, value, _ := strings.Cut(pair, "=")
		f.SearchVariable(name, value)
	}
	return NewHider(f.Known(), "orders")
}

func TestASecretNeedsTheMoreContextTheMoreOrdinaryItIs(t *testing.T) {
	const ids = "producer-1-12 1000012 00000000-0001-4000-8000-000000000012"
	for _, c := range []struct{ variable, text, quoted, own string }{
		{"DB_PW=hunter2", "xhunter2x", "xREDACTEDx", "xREDACTEDx"},
		{"DB_PW=swordfish", "pw_swordfish-1 YTpzd29yZGZpc2g=", "pw_REDACTED-1 YTpREDACTEDg=", ""},
		{"DB_PW=sesame", `sesame, sesames\nsesame`, `REDACTED, sesames\nREDACTED`, ""},
		{"DB_PW=4000-8000", ids, ids, ""},
		{"DB_PW=sesame", "\x1b[31msesame pw%3Dsesame", "\x1b[31mREDACTED pw%3DREDACTED", ""},
		{"DB_PW=1", "DB_PW=1 exit status 1 " + ids, "DB_PW=REDACTED exit status 1 " + ids, "DB_PW=REDACTED exit status 1 " + ids},
		{"DB_PW=x7q", "x7q x7qr", "REDACTED x7qr", ""},
		{"AUTHORIZATION=Basic YWJjOmRlZg==", "Basic YWJjOmRlZg==", "Basic REDACTED", "Basic REDACTED"},
		{"DB_PW=500", "status 500", "status 500", ""},
		{"RUN=mysql -p1", "orders-p1", "orders-p1", ""},
		{"DB_PW=orders", "DB_PW: orders, topic orders", "DB_PW: REDACTED, topic orders", "DB_PW: REDACTED, topic orders"},
		{"URL=amqp://guest:guest@mq", "guest at amqp://guest:guest@mq", "guest at amqp://guest:REDACTED@mq", "guest at amqp://guest:REDACTED@mq"},
		{"DB_PW=panic", "panic: x", "panic: x", ""},
		{"DB_PW=producer", "DB_PW " + ids, "DB_PW " + ids, ""},
		{"DB_PW=producer-1", ids, ids, ""},
		{"DB_PW=producer-1-12", ids, ids, ""},
		{"DB_PW=cer-1-1", ids, ids, ""},
		{"DB_PW=1000", ids + " 1000", ids + " REDACTED", ""},
		{"DB_PW=4000", ids, ids, ""},
	} {
		h := hiderOf(c.variable)
		if got := h.Quoted(c.text); got != c.quoted {
			t.Errorf("with %s, Quoted gives %q, want %q", c.variable, got, c.quoted)
		}
		if c.own == "" {
			c.own = c.text
		}
		if got := h.Own(c.text); got != c.own {
			t.Errorf("with %s, Own gives %q, want %q", c.variable, got, c.own)
		}
	}
}

func TestAnEncodedSecretIsHidden(t *testing.T) {
	const value = `zq9 <it's "zq8"> & zq7/é`
	inJSON, _ := json.Marshal(value)
	twice, _ := json.Marshal(string(inJSON))
	h := hiderOf("DB_PW=" + value)
	for _, text := range []string{
		string(inJSON), string(twice), html.EscapeString(value), url.QueryEscape(value),
		`zq9 &lt;it&#x27;s &quot;zq8&quot;&gt; &amp; zq7/é`, `zq9 <it's \"zq8\"> & zq7\/\u00e9`,
	} {
		if got := h.Own(text); strings.Contains(got, "zq") {
			t.Errorf("%s became %s", text, got)
		}
	}
	for _, user := range []string{"a:", "ab:", "abc:"} {
		if got := h.Own(base64.StdEncoding.EncodeToString([]byte(user + value))); len(got) > len(Hidden)+10 {
			t.Errorf("the login of %s became %s", user, got)
		}
	}
}

func TestASecretIsHiddenUnderAnyTwoEncodings(t *testing.T) {
	inJSON := func(text string) string {
		literal, _ := json.Marshal(text)
		return string(literal)
	}
	eachByte := func(format string) func(string) string {
		return func(text string) (escaped string) {
			for _, b := range []byte(text) {
				if b < utf8.RuneSelf && b != '+' {
					escaped += string(rune(b))
				} else {
					escaped += fmt.Sprintf(format, b)
				}
			}
			return escaped
		}
	}
	literals := []func(string) string{func(text string) string { return text }, inJSON, strconv.Quote, strconv.QuoteToASCII}
	all := append([]func(string) string{url.QueryEscape, url.PathEscape, html.EscapeString, eachByte(`\x%02x`), eachByte(`\%03o`), eachByte(`%%%02x`)}, literals...)
	rapid.Check(t, func(t *rapid.T) {
		punctuation := rapid.StringOfN(rapid.RuneFrom([]rune(`"'\/+=&<> @:$é€`)), 1, 4, -1)
		value := "zq1" + punctuation.Draw(t, "first") + "zq2" + punctuation.Draw(t, "second") + "zq3"
		text := rapid.SampledFrom(literals).Draw(t, "outer")(rapid.SampledFrom(all).Draw(t, "inner")(value))
		if got := NewHider([]Known{{Value: value}}, "").Own(text); strings.Contains(got, "zq") {
			t.Fatalf("%s became %s", text, got)
		}
	})
}

func FuzzAHiderRemovesADistinctiveSecret(f *testing.F) {
	f.Add("a\\\"é\xff", "saw ")
	f.Fuzz(func(t *testing.T, rest, before string) {
		value := "Zq9Zq8Zq7" + rest
		if got := NewHider([]Known{{Before: "DB_PW", Value: value}}, "").Quoted(before + value); !HasReference(value) && strings.Contains(got, value) && !strings.Contains(before, "Zq9") {
			t.Errorf("got %q", got)
		}
	})
}

func TestATokenIsKnownByItsIssuersPrefix(t *testing.T) {
	tail := "zq9" + strings.Repeat("A", 24)
	for _, value := range []string{"ghp_" + tail, "sk_live_" + tail, "https://hooks.slack.com/services/T1/B2/" + tail, "eyJhbGciOiJI.eyJzdWIiOiIx." + tail} {
		if got := hiderOf("UPSTREAM=" + value).Own(value); strings.Contains(got, "zq9") {
			t.Errorf("%s became %s", value, got)
		}
	}
	if h := hiderOf("QUEUE=sk-orders-waiting-for-payment"); !h.IsEmpty() {
		t.Errorf("a name is taken for the secrets %q", h.distinctive)
	}
}

func TestAWriterHidesASecretHoweverItIsSplit(t *testing.T) {
	h := hiderOf("A_PW=zq9-first", "B_PW=swordfish", "E_PW=sesame", "C_PW=k7", "D_PW=zq9-first-and-more")
	pieces := []string{"zq9-first", "zq9-first-and-more", "swordfish", "C_PW=k7", "k7", "sword", "producer-1-2", "swordfishes", "sesame", "sesames"}
	rapid.Check(t, func(t *rapid.T) {
		text := ""
		for _, piece := range rapid.SliceOfN(rapid.SampledFrom(pieces), 1, 8).Draw(t, "pieces") {
			text += rapid.SampledFrom([]string{" ", "\n", "="}).Draw(t, "separator") + piece
		}
		var log strings.Builder
		w := h.Writer(&log)
		for rest := text; rest != ""; {
			n := rapid.IntRange(1, min(len(rest), 12)).Draw(t, "write")
			_, _ = w.Write([]byte(rest[:n]))
			rest = rest[n:]
		}
		if err := w.Flush(); err != nil || log.String() != h.Quoted(text) {
			t.Fatalf("%q became %q, %v; want %q", text, log.String(), err, h.Quoted(text))
		}
	})
}

func TestAWriterDoesNotHoldBackAPrompt(t *testing.T) {
	var log strings.Builder
	w := hiderOf("DB_PW=gq9-value").Writer(&log)
	_, _ = w.Write([]byte("listening"))
	if log.String() != "listening" {
		t.Errorf("the log has %q", log.String())
	}
	_, _ = w.Write([]byte(" with gq9-val"))
	_ = w.Flush()
	if log.String() != "listening with REDACTED" {
		t.Errorf("after a kill inside the secret, the log has %q", log.String())
	}
}

func TestHideInLeavesItsArgumentAlone(t *testing.T) {
	type result struct {
		Lines  []string
		ByName map[string]*result
		Any    any
	}
	const text = "saw hunter2"
	before := result{ByName: map[string]*result{"a": {Lines: []string{text}}}, Any: text}
	after := HideIn(hiderOf("DB_PW=hunter2"), before)
	if after.ByName["a"].Lines[0] != "saw REDACTED" || after.Any != "saw REDACTED" || before.ByName["a"].Lines[0] != text {
		t.Errorf("%+v became %+v", before, after)
	}
}

func TestTheEnvironmentsLocationsAreNoSecrets(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("OLDPWD", "/gone/zq9")
	t.Setenv("GOOGLE_APPLICATION_CREDENTIALS", dir)
	t.Setenv("API_TOKEN", "/zq8+base64")
	var f Finder
	f.SearchEnvironment()
	if got := NewHider(f.Known(), "").Quoted("/gone/zq9 " + dir + " /zq8+base64"); got != "/gone/zq9 "+dir+" REDACTED" {
		t.Error(got)
	}
}

func TestALongStartOfATokenIsHidden(t *testing.T) {
	const token = "Zq70aaaabbbbccccddddeeeeffff0123"
	h := NewHider([]Known{{Value: token}, {Value: "postgres://shop1:zq9@db/shop"}, {Value: "orders-of-the-shop-Zq9"}}, "")
	for text, want := range map[string]string{
		"with " + token[:20] + "... failed": "with REDACTED... failed",
		token[:minPrefix]:                   Hidden,
		token[:minPrefix-1] + " ":           token[:minPrefix-1] + " ",
		"postgres://shop1: ":                "postgres://shop1: ",
		"orders-of-the-shop ":               "orders-of-the-shop ",
	} {
		var written strings.Builder
		w := h.Writer(&written)
		for i := range len(text) {
			_, _ = w.Write([]byte{text[i]}) // a Builder takes everything
		}
		if err := w.Flush(); err != nil || written.String() != want || h.Quoted(text) != want {
			t.Errorf("%q became %q, and byte by byte %q, %v", text, h.Quoted(text), written.String(), err)
		}
	}
}
