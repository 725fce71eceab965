package rabbitmq

import (
	"fmt"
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
	root, _, err := New(target.Target{Kind: "rabbitmq"}.Complete()).release()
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
	cmd := exec.CommandContext(t.Context(), filepath.Join(root, erlang, "bin/erl"), "-noshell", "-eval", program)
	cmd.Dir = dir
	cmd.Env = environment(root, systems.Node{}, systems.Site{Dir: dir, Nodes: make([]systems.Node, 1)})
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
