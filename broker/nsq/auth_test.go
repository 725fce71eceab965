package nsq

import "testing"

// Whenever the caller accepts an AUTH or denies the client, the session returns no command
// while an AUTH is pending or after a denial, and accepts at most one AUTH.
func FuzzAuth(f *testing.F) {
	auth, pub := "AUTH\n"+sized("s"), "PUB t\n"+sized("a")
	for _, in := range []string{auth + pub + sub, pub + auth + auth, sub + auth, pub + auth + pub, "AUTH\n" + size(1<<30)} {
		for _, choices := range []string{"aaaa", "-a-a", "-da", "d"} {
			f.Add([]byte(Magic+in), choices)
		}
	}
	f.Fuzz(func(t *testing.T, in []byte, choices string) {
		s := NewSession(smallLimits(), "client:1")
		s.EnableAuth(true)
		s.Feed(in)
		auths, pending, denied := 0, false, false
		for _, choice := range choices {
			for c, ok := s.Next(); ok; c, ok = s.Next() {
				if pending || denied {
					t.Fatalf("got %+v; AUTH pending: %v; denied: %v", c, pending, denied)
				}
				if c.Kind == CmdAuth { // other commands stay unanswered, so that the responses have to wait
					auths, pending = auths+1, true
				}
			}
			switch choice {
			case 'a':
				s.Authenticated("name", "", 1)
				pending = false
			case 'd':
				s.Deny(CodeUnauthorized, "no")
				denied = true
			}
		}
		if auths > 1 || s.Buffered() > len(in) {
			t.Fatalf("%d AUTH commands, %d bytes held", auths, s.Buffered())
		}
	})
}
