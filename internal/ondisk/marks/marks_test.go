package marks

import (
	"encoding/base64"
	"slices"
	"testing"
)

func FuzzAMessageIsFoundAfterAnyHeader(f *testing.F) {
	for _, seed := range []string{"", "a", "ab", "PSTLJRNL", "\x00\x00\xff"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, header []byte) {
		stored := slices.Concat(header, []byte("PSTL\x01\x0cproducer-1-7"))
		if !In(stored) {
			t.Errorf("%q has no message", stored)
		}
		if encoded := base64.StdEncoding.AppendEncode(nil, stored); !In(encoded) {
			t.Errorf("%q has no message", encoded)
		}
	})
}
