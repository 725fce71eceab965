package workload

import (
	"fmt"
	"slices"
	"testing"
)

func TestFindIDs(t *testing.T) {
	for _, c := range []struct{ form, text, want string }{
		{IDText, "producer-1-2,producer-x producer-3-4producer-1-2 1210000576", "[producer-1-2 producer-3-4 producer-1-2]"},
		{IDUUID, "70657374-6c65-4001-a000-000000000057 706573746C654002A000000000000003", "[producer-1-57 producer-2-3]"},
		{IDUUID, "\x10pestle\x40\x01\xa0\x00\x00\x00\x00\x00\x00\x57", "[producer-1-57]"},
		{IDUUID, "producer-1-1 pestle run app.yaml 70657374-6c65-4001-a000-00000000005", "[]"},
		{IDInteger, "57|1210000576|1999|1798543581|1210000576", "[producer-1-57 producer-1-57]"},
		{IDInteger, "1210000577 0.1210000576 1210000576000 1210000004", "[]"},
	} {
		if got := fmt.Sprint(Input{IDForm: c.form}.FindIDs([]byte(c.text))); got != c.want {
			t.Errorf("form %q in %q: got %s, want %s", c.form, c.text, got, c.want)
		}
	}
}

func FuzzFindIDs(f *testing.F) {
	f.Add("producer-1-70657374-pestle12", uint8(18), uint32(999_998))
	f.Fuzz(func(t *testing.T, noise string, producer uint8, counter uint32) {
		id := ID{1 + int(producer%MaxIntegerProducer), 1 + uint64(counter%MaxIntegerCounter)}
		for _, form := range []string{IDText, IDUUID, IDInteger} {
			in := Input{Template: `{"id":"{id}","n":{number}}`, IDForm: form}
			if !slices.Contains(in.FindIDs([]byte(noise+string(in.Body(id))+noise)), id) {
				t.Errorf("%s is not found", in.Text(id))
			}
			if m, _, err := Decode("orders", "", in.Body(id)); err != nil || m.ID != id {
				t.Errorf("%s decodes as %v, %v", in.Body(id), m.ID, err)
			}
		}
	})
}
