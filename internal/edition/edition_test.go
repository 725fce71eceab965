package edition

import (
	"reflect"
	"testing"
)

func TestTheLatestEditionHasEverySwitch(t *testing.T) {
	latest := reflect.ValueOf(Decode(Latest))
	for i := range latest.NumField() {
		if !latest.Field(i).Bool() {
			t.Errorf("no edition turns %s on", latest.Type().Field(i).Name)
		}
	}
}

func TestAReleasedEditionGainsNoSwitch(t *testing.T) {
	for number, want := range []int{0, 6, 15} {
		switches := reflect.ValueOf(Decode(number))
		got := 0
		for i := range switches.NumField() {
			if switches.Field(i).Bool() {
				got++
			}
		}
		if got != want {
			t.Errorf("edition %d has %d switches, want %d", number, got, want)
		}
	}
}
