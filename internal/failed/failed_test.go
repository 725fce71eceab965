package failed

import "testing"

func TestAWordCountsByItsContext(t *testing.T) {
	type meaning struct{ word, place, jobSet bool }
	for name, want := range map[string]meaning{
		"DLQ":                        {true, true, true},
		"failedReason":               {word: true, place: true},
		"error":                      {place: true},
		"orders-dlq":                 {place: true},
		"OrdersDeadLetter":           {place: true},
		"rq:failed:default":          {place: true, jobSet: true},
		"bull:payment.failed:active": {place: true},
		"asynq:{mail}:archived":      {jobSet: true},
		"deadlines":                  {},
		"payment.declined":           {},
	} {
		if got := (meaning{IsWord(name), IsPlace(name), IsJobSet(name)}); got != want {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
	}
}
