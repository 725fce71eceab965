package rabbitmq

import (
	"context"
	"fmt"
	"testing"

	"pestle/systems"
	"pestle/systems/internal/systemtest"
	"pestle/systems/target"
	"pestle/workload"
)

// purgeOneReplica applies a purge to the state of the node's own replica, past the Raft log.
const purgeOneReplica = `{Ra, _} = amqqueue:get_pid(%s),
	Meta = #{index => 1 bsl 30, term => 1, system_time => os:system_time(millisecond), machine_version => rabbit_fifo:version()},
	Purge = fun P(T) when element(1, T) =:= rabbit_fifo -> element(1, rabbit_fifo:apply(Meta, rabbit_fifo:make_purge(), T));
		P(#{machine_state := M} = T) -> T#{machine_state := P(M)};
		P(T) when is_tuple(T) -> list_to_tuple([P(X) || X <- tuple_to_list(T)]); P(T) -> T end,
	sys:replace_state(Ra, Purge), ok`

func TestAReplicaWithoutItsMessagesIsSeen(t *testing.T) {
	s := New(target.Target{Kind: "rabbitmq", Nodes: 3}.Complete())
	systemtest.Diverged(t, s, func(ctx context.Context, n systems.Node) error {
		return s.eval(ctx, n, queryTimeout, fmt.Sprintf(purgeOneReplica, lookUp(queueOf("orders", "shared"))), nil)
	})
}

func TestAStateThatTheQueryCannotDecodeIsNotTakenForALoss(t *testing.T) {
	body, _ := workload.Message{ID: workload.ID{Producer: 12, Counter: 1_000_000}, Topic: "orders", Payload: make([]byte, 500)}.Encode()
	heads := [][]byte{body[:headBytes]}
	if list, err := (replicaContent{Counted: 1, Heads: heads}).messages("orders"); err != nil || list[0].ID != "producer-12-1000000" {
		t.Errorf("a replica with one message has %+v, with error %v", list, err)
	}
	if list, err := (replicaContent{Counted: 2, Heads: heads}).messages("orders"); err == nil {
		t.Errorf("a replica that counts two messages has %+v, without an error", list)
	}
}

func TestALongAnswerIsDecoded(t *testing.T) {
	var value int
	output := fmt.Sprintf("{ok, %#v}", "eyJ2YWx1ZSI6N30=") // {"value":7}
	asList := "{ok, [101, 121, 74, 50, 89, 87, 120, 49, 90, 83, 73, 54, 78, 51, 48, 61]}"
	for _, printed := range []string{output, asList} {
		value = 0
		if err := decodeResult([]byte(printed), &value); err != nil || value != 7 {
			t.Errorf("%s gives %d, with error %v", printed, value, err)
		}
	}
}
