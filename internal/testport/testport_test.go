package testport

import (
	"net"
	"testing"
)

func TestAReservedAddressIsOnlyForItsOwner(t *testing.T) {
	address := Address(t)
	if _, err := reserve(address); err == nil {
		t.Errorf("%s was reserved twice", address)
	}
	l, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	l.Close()
}

func TestAnAddressWithAListenerIsNotReserved(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if _, err := reserve(l.Addr().String()); err == nil {
		t.Errorf("%s was reserved although it is in use", l.Addr())
	}
}
