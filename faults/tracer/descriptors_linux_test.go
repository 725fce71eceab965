package tracer

import (
	"net/netip"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

var addresses = map[string]string{
	"\x02\x00\x15\x38\x7f\x00\x00\x01":                                           "127.0.0.1:5432",
	"\x0a\x00\x15\x38" + strings.Repeat("\x00", 19) + "\x01":                     "[::1]:5432",
	"\x0a\x00\x15\x38" + strings.Repeat("\x00", 14) + "\xff\xff\x7f\x00\x00\x01": "127.0.0.1:5432",
	"\x01\x00/run/db\x00rest":                                                    "/run/db",
	"\x01\x00\x00db":                                                             "@db",
	"\x02\x00\x15":                                                               "",
}

func TestParseAddress(t *testing.T) {
	for raw, want := range addresses {
		if got := parseAddress([]byte(raw)); got != want {
			t.Errorf("parseAddress(%q) = %q, want %q", raw, got, want)
		}
	}
}

func FuzzParseAddress(f *testing.F) {
	for raw := range addresses {
		f.Add([]byte(raw))
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		if address := parseAddress(raw); address != "" && raw[0] != unix.AF_UNIX {
			if _, err := netip.ParseAddrPort(address); err != nil {
				t.Error(err)
			}
		}
	})
}

func TestOnlyStoredFilesAreReported(t *testing.T) {
	d := descriptors{logs: [2]string{"/run/app.log"}}
	for path, want := range map[string]bool{
		"/data/effects.log": true, "/dev/shm/orders.db": true,
		"/run/app.log": false, "/dev/null": false, "/tmp/x (deleted)": false, "anon_inode:[eventfd]": false,
	} {
		if d.isStored(path) != want {
			t.Errorf("isStored(%q) is not %v", path, want)
		}
	}
}
