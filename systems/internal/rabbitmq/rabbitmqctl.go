package rabbitmq

import (
	"bytes"
	"context"
	"fmt"
	"strings"

	"pestle/systems"
	"pestle/systems/internal/secure"
)

// This file lists the queues of a project's node without the management API. Only the node's own tool knows
// its name and its cookie.

// queuesQuery yields the queues of a virtual host, in the form of the management API apart from the type.
const queuesQuery = `[#{name => element(4, amqqueue:get_name(Q)), type => amqqueue:get_type(Q), durable => amqqueue:is_durable(Q),
	auto_delete => amqqueue:is_auto_delete(Q), exclusive => is_pid(amqqueue:get_exclusive_owner(Q)),
	arguments => rabbit_misc:amqp_table(amqqueue:get_arguments(Q)),
	members => case maps:get(nodes, amqqueue:get_type_state(Q), []) of Map when is_map(Map) -> maps:keys(Map); List -> List end,
	policy => case rabbit_policy:name(Q) of Name when is_binary(Name) -> Name; _ -> <<>> end,
	effective_policy_definition => case rabbit_policy:effective_definition(Q) of undefined -> #{}; Keys -> maps:from_list(Keys) end
	} || Q <- rabbit_amqqueue:list(%s)]`

// listByCommand is listQueues through rabbitmqctl in the node's container.
func (s *System) listByCommand(ctx context.Context, n systems.Node) (queues []queueInfo, err error) {
	in, ok := s.cluster.(containers)
	if !ok || !s.InProject() {
		return nil, fmt.Errorf("%w: %s has no container", systems.ErrUnsupported, n.Name)
	}
	program := fmt.Sprintf(wrapper, fmt.Sprintf(queuesQuery, erlangBinary(vhostOf(secure.Node(n)))))
	command := systems.Command{Args: []string{"rabbitmqctl", "eval", "{ok, " + strings.TrimSuffix(program, ".") + "}."}}
	var output bytes.Buffer
	if err := in.Exec(ctx, n, command, &output); err != nil {
		return nil, err
	}
	answer := bytes.Join(bytes.Fields(output.Bytes()), nil)
	if err := decodeResult(answer[max(0, bytes.LastIndex(answer, []byte("{ok,"))):], &queues); err != nil { // warnings come first
		return nil, err
	}
	for i := range queues {
		q := &queues[i]
		q.Type = strings.TrimSuffix(strings.TrimPrefix(q.Type, "rabbit_"), "_queue")
		q.complete(*q, nil)
		q.isListedByCommand = true
	}
	return queues, nil
}
