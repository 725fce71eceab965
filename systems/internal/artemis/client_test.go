package artemis

import (
	"errors"
	"reflect"
	"testing"

	"github.com/Azure/go-amqp"

	"pestle/systems/adapter"
)

func TestOnlySureRejectionsAreRefusals(t *testing.T) {
	rejected := func(c amqp.ErrCond) amqp.DeliveryState { return &amqp.StateRejected{Error: &amqp.Error{Condition: c}} }
	for name, c := range map[string]struct {
		state   amqp.DeliveryState
		refused bool
	}{
		"the address is full":     {rejected(amqp.ErrCondResourceLimitExceeded), true},
		"the address is missing":  {rejected(amqp.ErrCondNotFound), true},
		"any other exception":     {rejected("failed"), false},
		"a rejection without why": {&amqp.StateRejected{}, false},
		"no state":                {nil, false},
	} {
		err := outcome(c.state)
		if refused := reflect.TypeOf(err) == reflect.TypeOf(adapter.Refused(errors.New(""))); err == nil || refused != c.refused {
			t.Errorf("%s: error %v, refused: %t; want an error, refused: %t", name, err, refused, c.refused)
		}
	}
}
