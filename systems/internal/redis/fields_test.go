package redis

import (
	"fmt"
	"testing"
)

func TestFieldsOfAnEntry(t *testing.T) {
	const body = `{"n":5,"id":"a"}`
	for name, want := range map[string]string{"": "message", "data": "data", "*": "id a n 5 pestle"} {
		if got := fmt.Sprintf("%s", fieldsOf(name, []byte(body))); got != "["+want+" "+body+"]" {
			t.Errorf("field %q gives %s", name, got)
		}
	}
	for want, values := range map[string]map[string]string{"a": {"data": "a"}, "a 5": {"n": "5", "id": "a"}, body: {"id": "a", wholeField: body}} {
		if got := bodyOf(entry{Values: values}); string(got) != want {
			t.Errorf("%v has the body %q, want %q", values, got, want)
		}
	}
}
