package policy

import (
	"bytes"
	"encoding/hex"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pestle/broker/internal/keyvalue"
)

func fromHex(t testing.TB, text string) []byte {
	t.Helper()
	b, err := hex.DecodeString(strings.ReplaceAll(text, " ", ""))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// A policy in which all numbers differ, and its stored forms, which must never change.
const (
	example = `{"max_attempts": 3, "backoff": "4ns", "backoff_multiplier": 1.5, "max_backoff": "6ns", "jitter": 0.007, "dead_letter_topic": "d",
		"honor_requeue_delay": true, "max_reported_attempts": 8, "max_retrying": 9, "pause_after_dead": 10, "pause_window": "1ms"}`
	exampleLevel2 = "01 03 04 dc0b 06 07 08 09 0a c0843d 0164"
	exampleLevel3 = "8000 010103 020104 0302dc0b 040106 050107 060164 070101 080108 090109 0a010a 0b03c0843d"
)

func TestStoredFormsNeverChange(t *testing.T) {
	ordered := strings.Replace(example, "honor_requeue_delay", "ordered", 1)
	for _, test := range []struct {
		body  string
		level uint8
		hex   string
	}{
		{example, 2, exampleLevel2},
		{example, 3, exampleLevel3},
		{ordered, 2, "02" + exampleLevel2[2:]},
		{ordered, 3, strings.Replace(exampleLevel3, "070101", "", 1) + "0c0101"},
	} {
		p, want := mustParse(t, test.body), fromHex(t, test.hex)
		if got := p.EncodeAt(test.level); !bytes.Equal(got, want) {
			t.Errorf("level %d stores %x, want %x", test.level, got, want)
		}
		if got, err := Decode(want); err != nil || got != p {
			t.Errorf("%x is read as %+v, %v; want %+v", want, got, err, p)
		}
	}
	if got := (Redrive{From: "d", Rate: 300}).Encode(); !bytes.Equal(got, fromHex(t, "ac02 0164")) {
		t.Errorf("a redrive is stored as %x", got)
	}
	if got := (Progress{Revision: 2, Source: 3, End: 4, Base: 5, Done: true}).Encode(); !bytes.Equal(got, fromHex(t, "02 03 04 05 01")) {
		t.Errorf("the progress of a redrive is stored as %x", got)
	}
}

func TestUnreadablePolicyIsAnError(t *testing.T) {
	for _, test := range [][2]string{
		{exampleLevel2 + "00", "unexpected data after the last field"},
		{exampleLevel2[:len(exampleLevel2)-2], "unexpected end of data"},
		{"05" + exampleLevel2[2:], "unknown flags 0x5"},
		{strings.Replace(exampleLevel2, " 09 ", " 00 ", 1), "max_retrying is not a whole number from 1"},
		{strings.Replace(exampleLevel2, "0164", "0120", 1), "dead_letter_topic is not a topic name"},
		{strings.Replace(exampleLevel2, " 06 ", " 01 ", 1), "must not be shorter than backoff"},
		{"8000", "backoff_multiplier is not a number from 1"},
		{exampleLevel3 + "7f0101", "unknown tag 127"},
		{exampleLevel3 + "0b0101", "tag 11 is out of order"},
		{exampleLevel3 + "0c0102", "the value of tag 12 is malformed"},
		{exampleLevel3 + "0c00", "the value of tag 12 is malformed"},
		{exampleLevel3 + "0c05", "unexpected end of data"},
	} {
		p, err := Decode(fromHex(t, test[0]))
		if err == nil || p.IsSet() || !strings.Contains(err.Error(), test[1]) || errors.Is(err, keyvalue.ErrUnknownTag) != strings.Contains(test[1], "unknown tag") {
			t.Errorf("%s: got %v, want %q", test[0], err, test[1])
		}
	}
}

// The table must describe each field of Policy once, in a way that the stored forms can keep.
func TestStaticKeysAreComplete(t *testing.T) {
	var p Policy
	fields, places, lastTag := map[any]bool{}, map[int]bool{}, uint64(0)
	for _, k := range keys {
		if k.tag <= lastTag || fields[k.field(&p)] || places[k.Place] || k.Help == "" || k.Label == "" || k.Hint == "" {
			t.Errorf("%s needs a higher tag, a field and a place of its own, and all of its texts", k.Name)
		}
		fields[k.field(&p)], places[k.Place], lastTag = true, true, k.tag
		for _, value := range []string{k.Default, k.OrderOnly} {
			if value != "" && (k.level >= taggedLevel || !k.reader(&p).Set([]byte(value))) {
				t.Errorf("%s cannot have the default %s", k.Name, value)
			}
		}
		const lastLevel2Tag = 12
		if (k.level < taggedLevel) != (k.tag <= lastLevel2Tag) {
			t.Errorf("%s has level %d, but level 2 stores exactly the tags up to %d", k.Name, k.level, lastLevel2Tag)
		}
	}
	if n := reflect.TypeFor[Policy]().NumField(); len(fields) != n {
		t.Errorf("the keys cover %d of the %d fields of Policy", len(fields), n)
	}
}

func TestNewKeyNeedsItsLevelOnlyIfItIsUsed(t *testing.T) {
	defer func(old []Key) { keys = old }(keys)
	keys = slices.Clone(keys)
	keys[slices.IndexFunc(keys, func(k Key) bool { return k.Name == "ordered" })].level = 3
	without, with := mustParse(t, `{}`), mustParse(t, `{"ordered": true}`)
	if level, key := without.Level(); level != 2 {
		t.Errorf("a policy without the key needs level %d for %q", level, key)
	}
	if level, key := with.Level(); level != 3 || key != "ordered" {
		t.Errorf("a policy with the key needs level %d for %q", level, key)
	}
}

// A value is an error or a policy, and is "no policy" only if it is empty. Such a policy is one
// that a user could have set.
func FuzzDecode(f *testing.F) {
	f.Add(fromHex(f, exampleLevel2))
	f.Add(fromHex(f, exampleLevel3))
	f.Fuzz(func(t *testing.T, value []byte) {
		if r, err := DecodeRedrive(value); err == nil && (r == Redrive{}) != (len(value) == 0) {
			t.Errorf("%x is read as the redrive %+v", value, r)
		}
		p, err := Decode(value)
		if err != nil || len(value) == 0 {
			return
		}
		level, _ := p.Level()
		shown, _ := p.MarshalJSON()
		if !p.IsSet() || MustDecode(p.EncodeAt(level)) != p || MustDecode(p.EncodeAt(taggedLevel)) != p || mustParse(t, string(shown)) != p {
			t.Errorf("%x is read as %s, which changes when it is stored or shown", value, shown)
		}
	})
}
