package state

import (
	"math"
	"reflect"
	"testing"
	"time"
)

func TestFormatTimeAgreesWithPackageTime(t *testing.T) {
	for ns := int64(0); ns >= 0; ns += 11*int64(24*time.Hour) + math.MaxInt32*1001 {
		if got, want := formatTime(ns), time.Unix(0, ns).UTC().Format("2006-01-02T15:04:05.000Z"); got != want {
			t.Fatalf("%d is %s, want %s", ns, got, want)
		}
	}
}

func TestDeadLetterOfADeadLetterKeepsBothOrigins(t *testing.T) {
	original := Content{Key: []byte("k"), Headers: []Header{{Name: []byte("trace"), Value: []byte("7")}}, Body: []byte("b")}
	once := original.Wrap(Death{Origin: Origin{Topic: "orders", Channel: "billing"}}.Headers())
	twice := once.Wrap(Death{Origin: Origin{Topic: "dead", Channel: "repair"}}.Headers())
	if once.Origin().Topic != "orders" || twice.Origin().Channel != "repair" {
		t.Errorf("the origins are %+v and %+v", once.Origin(), twice.Origin())
	}
	back, death := twice.Unwrap()
	first, _ := back.Unwrap()
	if !reflect.DeepEqual(back, once) || !reflect.DeepEqual(first, original) || !reflect.DeepEqual(back.Wrap(death), twice) {
		t.Errorf("unwrapping yields %q and then %q", back.Headers, first.Headers)
	}
}
