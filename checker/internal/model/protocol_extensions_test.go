package model

import (
	"slices"
	"testing"
)

// The cases have the form of those in rules_test.go.
func TestProtocolExtensions(t *testing.T) {
	const (
		held     = "1000 pub 1; 1010 get 1 1;"
		rejected = held + "1020 REJECT 1 1 reason=why; 1020 REQ 1 1;"
		mortal   = policy + "max_attempts=5;"
		overHTTP = away + "500 sub 2 t/c over_http=1; 900 pull 2 count=1 wait=1s;"
		leased   = overHTTP + "1000 pub 1; 1010 get 2 1; 1010 pull-ended 2 count=1;"
		batch    = "900 pull 2 count=2 wait=1s; 990 pub 1; 1000 pub 2; 1010 get 2 1; 1010 get 2 2; 1010 pull-ended 2 count=2;"
		lastTry  = away + policy + "max_attempts=1; 500 sub 2 t/c over_http=1;" + batch
	)
	for _, test := range []struct {
		rule         Rule
		name, script string
	}{
		{RetriedTooOften, "a rejected message does not return", "!" + mortal + rejected + "1600 done 1 1"},
		{RetriedTooOften, "a failover can lose a rejection", mortal + rejected + "?1030 crash 1; 1600 done 1 1"},
		{WrongDeadLetter, "the consumer's error", mortal + rejected + "!3000 log dead" + letter + " dead_reason=rejected; ?3000 log dead" + letter + " dead_reason=rejected dead_error=why"},
		{WronglyRefused, "a channel with dead letters takes a rejection", "!" + mortal + rejected + "1025 rejected 1 verb=REJECT pos=@1 code=NO_DEAD_LETTER_TOPIC"},
		{DeadTooSoon, "a postponement is no failure", policy + "max_attempts=1;" + held + "!1020 POSTPONE 1 1; ?1020 REQ 1 1; 1200 log dead" + letter},
		{RetriedEarly, "a postponement keeps its delay", mortal + held + "!1020 POSTPONE 1 1 delay=2s; ?1020 POSTPONE 1 1 delay=100ms; 1200 done 1 1"},
		{OverLimit, "credit in bytes", away + "500 sub 2 t/c max_bytes=10; 1000 pub 1; !1010 get 2 1 size=10; ?1010 get 2 1 size=9; 1100 pub 2; 1110 get 2 2 size=99"},
		{OverLimit, "FIN does not renew a pull", "!900 pull 1 count=1 wait=1s; ?900 pull 1 count=2 wait=1s; 990 pub 1; 1000 pub 2; 1010 done 1 1; 1015 done 1 2; 1020 pull-ended 1 count=2"},
		{OverLimit, "no message follows the end of a pull", "500 pull 1 count=1 wait=400ms; !1005 pull-ended 1;" + held},
		{Stalled, "a pull ends", "500 pull 1 count=1 wait=1s; ?1505 pull-ended 1; !5000 pull-ended 1"},
		{Stalled, "only a crash leaves a pull without an end", "500 pull 1 count=1 wait=1s; ?600 crash 1; 9000 closed 1"},
		{Stalled, "another broker's rejection is no sign of life", overHTTP + "1000 pub 1; 1010 done 2 1; 1010 pull-ended 2 count=1; ?1100 crash 1;" +
			"5000 rejected 2 verb=FIN pos=@1 code=NO_ANSWER; 5100 pull 2 count=1 wait=1s; 12000 closed 2"},
		{WronglyRefused, "a pull waits", "500 pull 1 count=1 wait=1s; ?600 pull 1; 605 pull-ended 1"},
		{WronglyRefused, "only an ordered channel refuses a pull", "?" + ordered + "1000 pull 1 count=1; 1005 pull-ended 1 code=CHANNEL_ORDERED"},
		{WronglyAccepted, "an ordered channel serves no pull", "!" + ordered + "900 pull 1 count=1 wait=1s;" + held + "1011 pull-ended 1 count=1"},
		{WronglyRefused, "a late finish over HTTP", mortal + leased + "4000 FIN 2 1; !4005 rejected 2 verb=FIN pos=@1 code=LEASE_LOST"},
		{FinishedReturned, "a late finish is final", mortal + leased + "!4000 FIN 2 1; 6000 sub 3 t/c; 6010 done 3 1"},
		{WronglyAccepted, "a receipt ends with the next delivery", leased + "3500 sub 3 t/c; 3510 get 3 1; 4000 FIN 2 1; ?4005 rejected 2 verb=FIN pos=@1 code=LEASE_LOST; 4500 FIN 3 1"},
		{DeadTooSoon, "no message dies in a batch", lastTry + "?1020 FIN 2 2; 4000 log dead" + letter + " dead_reason=timeout"},
		{RetriedTooOften, "the only unanswered message of a batch dies", lastTry + "!1020 FIN 2 2; 3200 sub 3 t/c; 3210 done 3 1"},
		{OverLimit, "timeouts shrink the window of pulls", away + "!" + mortal + "500 sub 2 t/c;" + batch + "2000 pub 3; 4000 pull 2 count=3 wait=1s; 4010 get 2 1; 4010 get 2 2; 4010 get 2 3; 4010 pull-ended 2 count=3"},
		{FinishedReturned, "an HTTP answer without a result may be lost", overHTTP + "1000 pub 1; 1010 done 2 1; 1010 pull-ended 2 count=1;" +
			"?3011 rejected 2 verb=FIN pos=@1 code=NO_ANSWER; 3100 pull 2 count=1; 3110 get 2 1; 3110 pull-ended 2 count=1"},
	} {
		if found, err := parse(t, test.script, "?").violations(); err != nil || !slices.ContainsFunc(found, func(f Finding) bool { return f.Rule == test.rule }) {
			t.Errorf("%s: the wrong history has the findings %+v (%v), want %v", test.name, found, err, test.rule)
		}
		if found, err := parse(t, test.script, "!").violations(); err != nil || len(found) > 0 {
			t.Errorf("%s: the legal history has the findings %+v (%v)", test.name, found, err)
		}
	}
}
