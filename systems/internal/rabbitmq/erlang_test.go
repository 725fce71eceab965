package rabbitmq

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"pestle/internal/testsize"
	"pestle/systems"
	"pestle/systems/target"
)

// evaluate prints an expression in the Erlang of an installed release, without a broker. modules has the
// exports and the functions of each module that stands in for one of RabbitMQ's.
func evaluate(t *testing.T, expression string, modules map[string]string) string {
	t.Helper()
	testsize.Integration(t)
	root, script, err := New(target.Target{Kind: "rabbitmq"}.Complete()).release()
	if err != nil {
		t.Skip(err)
	}
	dir, program := t.TempDir(), ""
	for name, text := range modules {
		if err := os.WriteFile(filepath.Join(dir, name+".erl"), fmt.Appendf(nil, "-module(%s).\n%s\n", name, text), 0o600); err != nil {
			t.Fatal(err)
		}
		program += fmt.Sprintf("{ok, _} = compile:file(%s), ", name)
	}
	program += `io:format("~0p", [begin ` + expression + ` end]), halt().`
	cmd := exec.CommandContext(t.Context(), filepath.Join(root, erlang, "bin/erl"), "-noshell", "-pa", dir, "-eval", program)
	cmd.Dir = dir
	cmd.Env = environment(root, systems.Node{}, systems.Site{Dir: dir, Nodes: make([]systems.Node, 1)})
	cmd.Env = append(cmd.Env, "ERL_LIBS="+filepath.Join(filepath.Dir(script), "../plugins"))
	output, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	return strings.TrimSpace(string(output))
}

func TestTheIndexesOfPairedAndOfPackedMessagesAreFound(t *testing.T) {
	if got := evaluate(t, "State = {rabbit_fifo, [[7 | 100], [8 | 100]]}, "+indexQuery+", Indexes", nil); got != "[7,8]" {
		t.Errorf("before 4.3, the indexes are %s", got)
	}
	packing := map[string]string{
		"rabbit_fifo": "-export([live_indexes/1]). live_indexes({_, Packed}) -> {ra_seq, [P rem (1 bsl 44) || P <- Packed]}.",
		"ra_seq":      "-export([expand/1]). expand(List) when is_list(List) -> List.",
	}
	if got := evaluate(t, "State = {rabbit_fifo, [(100 bsl 44) + 8, (100 bsl 44) + 7]}, "+indexQuery+", Indexes", packing); got != "[7,8]" {
		t.Errorf("from 4.3 on, the indexes are %s", got)
	}
}

func TestTheQueryOfAReplicaIsValidErlang(t *testing.T) {
	text := erlangBinary(fmt.Sprintf(contentQuery, lookUp("orders"), headBytes) + ".")
	lint := "{ok, Tokens, _} = erl_scan:string(binary_to_list(" + text + ")), {ok, Parsed} = erl_parse:parse_exprs(Tokens), element(1, erl_lint:exprs(Parsed, []))"
	if got := evaluate(t, lint, nil); got != "ok" {
		t.Errorf("got %s", got)
	}
}

// withTool is a project whose containers answer rabbitmqctl eval.
type withTool struct {
	systems.Cluster
	eval func(expression string) string
}

func (c withTool) Exec(_ context.Context, _ systems.Node, command systems.Command, output io.Writer) error {
	_, err := io.WriteString(output, "warning: the locale is not UTF-8\n"+c.eval(strings.TrimSuffix(command.Args[2], "."))+"\n")
	return err
}

func TestAProjectsQueuesAreSeenWithoutTheManagementPlugin(t *testing.T) {
	owners := map[string]string{"rabbit_amqqueue": `-export([list/1]).
		list(V) -> New = fun(Name, Durable, Type) -> amqqueue:new(rabbit_misc:r(V, queue, Name), none, Durable, false, none, [{<<"x-max-length">>, long, 9}], V, #{}, Type) end,
			Safe = amqqueue:set_type_state(New(<<"safe">>, true, rabbit_quorum_queue), #{nodes => [a, b]}),
			[New(<<"jobs">>, false, rabbit_classic_queue), amqqueue:set_policy(Safe, [{name, <<"p">>}, {definition, [{<<"message-ttl">>, 5}]}])].`}
	s := New(target.Target{Kind: "rabbitmq", Running: []target.Node{{Service: "mq"}}}.Complete())
	s.UseCluster(withTool{eval: func(expression string) string { return evaluate(t, expression, owners) }})
	seen, err := s.observeQueues(t.Context(), systems.Node{}, func(queueInfo) string { return "" })
	if err != nil || len(seen.Topics) != 2 || seen.Unseen != "" {
		t.Fatal(seen, err)
	}
	jobs, safe := seen.Topics[0], seen.Topics[1]
	const want = "x-queue-type=classic, durable=false; x-queue-type=quorum, durable=true, x-quorum-initial-group-size=2; x-message-ttl=5, x-max-length=9"
	if got := jobs.Properties.String() + "; " + safe.Properties.String() + "; " + safe.Uncopied.String(); got != want {
		t.Errorf("got %s", got)
	}
}

func TestQueuesStayUnseenIfTheToolFails(t *testing.T) {
	s := New(target.Target{Kind: "rabbitmq", Running: []target.Node{{Service: "mq"}}}.Complete())
	s.UseCluster(withTool{eval: func(string) string { return "Error: no such node" }})
	if seen, err := s.observeQueues(t.Context(), systems.Node{}, nil); err != nil || seen.Unseen == "" {
		t.Error(seen, err)
	}
}
