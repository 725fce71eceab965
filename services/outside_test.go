package services

import "testing"

func TestACallPatternSelects(t *testing.T) {
	for _, test := range []struct {
		pattern            CallPattern
		method, host, path string
		want               bool
	}{
		{"POST Pay.example/v1/*", "POST", "pay.example", "/v1/a/b", true},
		{"POST pay.example/v1/*", "GET", "pay.example", "/v1/a", false},
		{"POST pay.example/v1", "POST", "pay.example", "/v1/a", false},
		{"POST pay.example/*/a*a", "POST", "pay.example", "/v1/a", false},
		{"POST pay.example", "POST", "pay.example.org", "/", false},
		{"* *.example", "PUT", "pay.example", "/a", true},
		{"* *", "MAIL", "mail.example", "", false},
		{"MAIL *", "MAIL", "mail.example", "", true},
		{"MAIL *", "POST", "mail.example", "/", false},
		{"", "POST", "pay.example", "/", false},
	} {
		if got := test.pattern.Matches(test.method, test.host, test.path); got != test.want {
			t.Errorf("%+v: got %v", test, got)
		}
	}
}

func FuzzAStarStandsForAnyText(f *testing.F) {
	f.Add("/v1/", "a/b", "/capture")
	f.Fuzz(func(t *testing.T, before, middle, after string) {
		if !matchesStars(before+"*"+after, before+middle+after) {
			t.Errorf("%q*%q does not match with %q", before, after, middle)
		}
	})
}
