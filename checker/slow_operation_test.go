package checker

import "testing"

func TestAnOperationTakesEffectBetweenItsRequestAndItsConfirmation(t *testing.T) {
	const (
		publish = "3000 p1 attempt 1\n3001 p1 ack 1\n"
		paused  = "100 h paused shared\n"
		resumed = publish + "3002 s1 consume p1-1 @1\n6000 h resumed shared\n"
		emptied = "6000 h emptied shared\n8000 s1 consume p1-1 @1\n"
		deleted = "3200 s1 consume p1-1 @1\n6000 h deleted shared\n"
	)
	for name, c := range map[string]struct {
		history script
		fails   bool
	}{
		"a slow resume":                   {paused + "2900 h requested shared text=resumed\n" + resumed, false},
		"the resume of another channel":   {paused + "2900 h requested ordered text=resumed\n" + resumed, true},
		"another operation":               {paused + "2900 h requested shared text=emptied\n" + resumed, true},
		"the resume of an earlier pause":  {"10 h requested shared text=resumed\n20 h resumed shared\n" + paused + resumed, true},
		"an earlier unconfirmed resume":   {"10 h requested shared text=resumed\n" + paused + resumed, true},
		"a publish during a slow delete":  {paused + "2900 h requested shared text=deleted\n" + publish + deleted, false},
		"a backlog during a slow delete":  {paused + publish + "3100 h requested shared text=deleted\n" + deleted, true},
		"a repeated request":              {"2900 h requested shared text=emptied\n" + publish + "5900 h requested shared text=emptied\n" + emptied, false},
		"a publish during a slow empty":   {"2900 h requested shared text=emptied\n" + publish + emptied, false},
		"a publish before that operation": {publish + "3100 h requested shared text=emptied\n" + emptied, true},
	} {
		if p := verdictOf(t, testConfig(), c.history.events(t)).property(t, Administration); (p.Status == Fail) != c.fails {
			t.Errorf("%s: %s %v", name, p.Status, p.Violations)
		}
	}
}
