package nsq

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"unicode/utf8"
)

// parsePubExtData parses a PUB_EXT with the given parameters and data. It returns the
// session's output if the command is refused.
func parsePubExtData(params string, data []byte) (c Command, refusal string) {
	s := NewSession(DefaultLimits(), "")
	s.Feed(append(binary.BigEndian.AppendUint32([]byte(Magic+"PUB_EXT "+params+"\n"), uint32(len(data))), data...))
	c, _ = s.Next()
	return c, string(s.TakeOutput())
}

func pubExtData(object, body string) []byte {
	return append(binary.BigEndian.AppendUint16(nil, uint16(len(object))), object+body...)
}

func TestPubExtCarriesKeyAndHeaders(t *testing.T) {
	c, refusal := parsePubExtData("t 3", pubExtData(`{"b":"\u00e9","##key":"","a":1.50,"c":true,"##idempotency_key":"x"}`, "body"))
	want := &Extension{Key: []byte{}, IdempotencyKey: "x", Headers: []Header{{[]byte("b"), []byte("é")}, {[]byte("a"), []byte("1.50")}, {[]byte("c"), []byte("true")}}}
	if refusal != "" || !reflect.DeepEqual(c.Extension, want) || *c.Partition != 3 || string(c.Bodies[0]) != "body" {
		t.Errorf("command %+v with %+v; output %q", c, c.Extension, refusal)
	}
}

func TestInvalidPubExtIsRefused(t *testing.T) {
	many := `{"h":""`
	for i := range MaxHeaders {
		many += fmt.Sprintf(`,"%d":""`, i)
	}
	for object, want := range map[string]string{
		`[]`: "not one JSON object", `{}{}`: "not one JSON object", `{"a":`: "not one JSON object", "{\"a\":\"\xff\"}": "not valid UTF-8",
		`{"a":{}}`: "must be a string", `{"a":null}`: "must be a string", `{"a":"1","a":"2"}`: "given twice", `{"##key":"1","##key":"2"}`: "given twice",
		`{"":"1"}`: "must have 1 to 255", `{"a\n":"1"}`: "control characters", `{"a:b":"1"}`: "colons", `{"##idempotency_key":""}`: "is empty",
		many + "}": "more than 64 headers",
		`{"##key":"` + strings.Repeat("k", MaxKey+1) + `"}`:   "the limit is 1024",
		`{"a":"` + strings.Repeat("v", MaxHeaderBytes) + `"}`: "the limit is 8192",
	} {
		if _, got := parsePubExtData("t", pubExtData(object, "body")); !strings.Contains(got, string(CodeBadJSONHeader)) || !strings.Contains(got, want) {
			t.Errorf("%.40q is answered with %q, want %q", object, got, want)
		}
	}
	if _, got := parsePubExtData("t", pubExtData("{}", "")); !strings.Contains(got, string(CodeBadMessage)) {
		t.Errorf("a message without a body is answered with %q", got)
	}
	if _, got := parsePubExtData("t -1", pubExtData("{}", "body")); !strings.Contains(got, "not a partition number") {
		t.Errorf("a negative partition is answered with %q", got)
	}
}

func TestLargestExtensionFitsIntoAFrame(t *testing.T) {
	x := &Extension{Key: make([]byte, MaxKey)}
	for i := range MaxHeaders {
		x.Headers = append(x.Headers, Header{fmt.Appendf(nil, "%02d", i), make([]byte, MaxHeaderBytes/MaxHeaders-2)})
	}
	got, _, err := splitExtended(AppendExtended(nil, x, []byte("body")))
	if _, text := x.Check(); text != "" || err != nil || !reflect.DeepEqual(got, x) {
		t.Errorf("the extension is refused (%s) or does not survive (%v)", text, err)
	}
}

// FuzzPubExt checks that whatever PUB_EXT accepts reaches a consumer unchanged.
func FuzzPubExt(f *testing.F) {
	f.Add(pubExtData(`{"##key":"k\"","a":"\u0000","n":1e3,"##idempotency_key":"i"}`, "body"))
	f.Add(pubExtData("", "body"))
	f.Add([]byte{0xff, 0xff, '{'})
	f.Fuzz(func(t *testing.T, data []byte) {
		_, _, _ = splitExtended(data) // must not panic
		c, refusal := parsePubExtData("t", data)
		if refusal != "" {
			return
		}
		got, body, err := splitExtended(AppendExtended(nil, c.Extension, c.Bodies[0]))
		if err != nil || !reflect.DeepEqual(got, c.Extension) || !bytes.Equal(body, c.Bodies[0]) {
			t.Errorf("%+v arrives as %+v: %v", c.Extension, got, err)
		}
	})
}

func FuzzScalarsMatchTheJSONDecoder(f *testing.F) {
	f.Add([]byte(`{ "a\\" : -1.5e3 ,"\u00e9\"":true,"":"},:" , "n":null}`))
	f.Add([]byte(`{"a":false}`))
	f.Fuzz(func(t *testing.T, in []byte) {
		rest, isObject := bytes.CutPrefix(in, []byte("{"))
		d := json.NewDecoder(bytes.NewReader(in))
		d.UseNumber()
		_, _ = d.Token()
		for more := isObject && json.Valid(in) && utf8.Valid(in); more; {
			want, _ := d.Token()
			_, nested := want.(json.Delim)
			var got string
			if got, more = nextScalar(&rest); more == (nested || want == nil) || more && got != fmt.Sprint(want) {
				t.Fatalf("got %q and %v for the token %v", got, more, want)
			}
		}
	})
}
