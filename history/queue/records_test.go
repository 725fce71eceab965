package queue

import (
	"reflect"
	"testing"

	"pestle/history"
)

// fill gives every field a value that no other field has.
func fill(v reflect.Value, next *int64) {
	*next++
	switch v.Kind() {
	case reflect.Pointer:
		if v.IsNil() {
			v.Set(reflect.New(v.Type().Elem()))
		}
		fill(v.Elem(), next)
	case reflect.Struct:
		for i := range v.NumField() {
			fill(v.Field(i), next)
		}
	case reflect.String:
		v.SetString(`é "=` + string(rune('A'+*next)))
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Uint64:
		v.SetUint(uint64(*next))
	default:
		v.SetInt(-*next)
	}
}

func TestEveryFieldSurvivesAHistoryLine(t *testing.T) {
	for _, r := range []Record{
		&Leader{}, &Placement{}, &Delays{}, &RoundEnded{},
		&Request{}, &Result{}, &Listed{}, &Counters{}, &Level{}, &Final{}, &Audited{}, &Subscribe{},
		&Subscribed{}, &Ready{}, &Reading{}, &Delivery{}, &Answer{}, &Rejected{}, &Closed{},
	} {
		fill(reflect.ValueOf(r), new(int64))
		e := Encode(r)
		e.Seq, e.Src = 1, "clients"
		parsed, err := history.ParseLine(history.AppendLine(nil, e))
		if err != nil || !history.IsSideNote(parsed.What) {
			t.Fatalf("%T: %+v, %v", r, parsed, err)
		}
		if got, err := Decode(&parsed); err != nil || !reflect.DeepEqual(got, r) {
			t.Errorf("%+v became %+v, %v", r, got, err)
		}
	}
}

func TestMalformedRecordsAreErrors(t *testing.T) {
	for _, text := range []string{"conn=x", "conn=1 conn=2", "colour=red", "conn", `code="open`} {
		if _, err := Decode(&history.Event{What: "queue-closed", Text: text}); err == nil {
			t.Errorf("%q was accepted", text)
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add("queue-request", `n=1 op=publish key="=a\x20b" policy=1 backoff=5`)
	f.Fuzz(func(t *testing.T, what, text string) {
		r, err := Decode(&history.Event{What: what, Text: text})
		if err != nil {
			return
		}
		e := Encode(r)
		if again, err := Decode(&e); err != nil || !reflect.DeepEqual(again, r) {
			t.Errorf("%+v became %+v, %v", r, again, err)
		}
	})
}
