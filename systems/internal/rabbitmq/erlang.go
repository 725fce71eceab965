package rabbitmq

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"pestle/systems"
)

// This file calls the functions behind RabbitMQ's command-line tools. Those tools start an
// Erlang VM for each call, which takes seconds of CPU time, and the HTTP API of releases
// before 3.13 cannot change a queue's replicas. Erlang's erl_call takes milliseconds.

const (
	queryTimeout  = 8 * time.Second  // limit of a call that only reads
	changeTimeout = 45 * time.Second // limit of a call that changes the cluster
)

// callers numbers the erl_call processes, each of which needs its own node name.
var callers atomic.Int64

// wrapper makes an Erlang expression return its value or its exception as base64 of JSON,
// which erl_call prints without escapes.
const wrapper = `binary_to_list(base64:encode(iolist_to_binary(rabbit_json:encode(
	try #{value => begin %s end}
	catch _:Thrown -> #{error => unicode:characters_to_binary(io_lib:format("~0P", [Thrown, 25]))} end)))).`

var printed = regexp.MustCompile(`^\{ok, ?"([A-Za-z0-9+/=]+)"\}\s*$`)

// erlangBinary formats a string as an Erlang binary. It lists the bytes, so no text needs quoting.
func erlangBinary(text string) string {
	bytes := make([]string, len(text))
	for i := range len(text) {
		bytes[i] = strconv.Itoa(int(text[i]))
	}
	return "<<" + strings.Join(bytes, ",") + ">>"
}

// atom formats a string as an Erlang expression that yields the atom.
func atom(text string) string { return "binary_to_atom(" + erlangBinary(text) + ", utf8)" }

// decodeResult decodes erl_call's output for an expression in wrapper into out, unless out
// is nil.
func decodeResult(output []byte, out any) error {
	match := printed.FindSubmatch(withListAsString(output))
	if match == nil {
		return fmt.Errorf("the node answered %.300q", output)
	}
	text, err := base64.StdEncoding.DecodeString(string(match[1]))
	if err != nil {
		return fmt.Errorf("decode the node's answer: %w", err)
	}
	result := struct {
		Value any
		Error string
	}{Value: out}
	if err := json.Unmarshal(text, &result); err != nil {
		return fmt.Errorf("decode the node's answer: %w", err)
	}
	if result.Error != "" {
		return errors.New(result.Error)
	}
	return nil
}

// withListAsString returns erl_call's output with its value in quotes. A string of more than 65,535
// characters is printed as a list of numbers.
func withListAsString(output []byte) []byte {
	list, isList := bytes.CutPrefix(bytes.TrimSpace(output), []byte("{ok, ["))
	var characters []byte
	if !isList || json.Unmarshal(slices.Concat([]byte("["), bytes.TrimSuffix(list, []byte("}"))), &characters) != nil {
		return output
	}
	return fmt.Appendf(nil, `{ok, "%s"}`, characters)
}

// callNode evaluates an Erlang expression on a node and returns the output of erl_call.
func (s *System) callNode(ctx context.Context, n systems.Node, expression string) ([]byte, error) {
	if s.ConfiguredElsewhere() || s.cluster == nil {
		return nil, fmt.Errorf("%w: Pestle administers only RabbitMQ nodes that it starts", systems.ErrUnsupported)
	}
	name := fmt.Sprintf("pestle-%d-%d", os.Getpid(), callers.Add(1))
	program := fmt.Sprintf(wrapper, expression)
	if s.Image != "" {
		return s.callInContainer(ctx, n, program, name)
	}
	root, _, err := s.release()
	if err != nil {
		return nil, err
	}
	programs, _ := filepath.Glob(filepath.Join(root, erlang, "erts-*/bin/erl_call")) // the pattern is valid
	if len(programs) == 0 {
		return nil, fmt.Errorf("%w: its Erlang has no erl_call, which needs Erlang 23 or later", systems.ErrUnsupported)
	}
	// erl_call reads the cookie from the file in its home directory.
	cmd := exec.CommandContext(ctx, programs[0], "-address", net.JoinHostPort(hostOf(n), distribution(n)), "-h", name, "-e")
	cmd.Env, cmd.Stdin = environment(root, n, s.cluster.Site()), strings.NewReader(program+"\n")
	output, err := cmd.CombinedOutput()
	if err != nil {
		return nil, fmt.Errorf("no answer: %w %.200s", errors.Join(ctx.Err(), err), strings.TrimSpace(string(output)))
	}
	return output, nil
}

// eval evaluates an Erlang expression on a node, and decodes its value into out as JSON.
func (s *System) eval(ctx context.Context, n systems.Node, within time.Duration, expression string, out any) error {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	output, err := s.call(ctx, n, expression)
	if err == nil {
		err = decodeResult(output, out)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", n.Name, err)
	}
	return nil
}

// query evaluates an expression that only reads, on the first of the nodes that can.
func (s *System) query(ctx context.Context, nodes []systems.Node, expression string, out any) error {
	err := errors.New("the cluster has no members")
	for _, n := range nodes {
		if err = s.eval(ctx, n, queryTimeout, expression, out); err == nil || ctx.Err() != nil {
			break
		}
	}
	return err
}

// change evaluates an expression that changes the cluster. A node keeps evaluating after its
// caller has given up, so the call outlives ctx, and a retry waits for the same call.
func (s *System) change(ctx context.Context, n systems.Node, expression string) error {
	s.mu.Lock()
	done := s.changes[expression]
	if done == nil {
		done = make(chan error, 1)
		s.changes[expression] = done
		go func() { done <- s.eval(context.WithoutCancel(ctx), n, changeTimeout, expression+", ok", nil) }()
	}
	s.mu.Unlock()
	select {
	case <-ctx.Done():
		return fmt.Errorf("%s has not finished the request: %w", n.Name, ctx.Err())
	case err := <-done:
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.changes, expression)
		return err
	}
}

// succeeds wraps an Erlang call so that it throws unless it returns ok or {ok, _}.
func succeeds(call string) string {
	return "(fun(ok) -> ok; ({ok, _}) -> ok; (Failed) -> throw(Failed) end)(" + call + ")"
}

// either returns an Erlang expression that makes the first call if its function, given as
// "module, name, arity", exists in the node's release, and otherwise the second.
func either(function, call, older string) string {
	module, _, _ := strings.Cut(function, ",")
	return fmt.Sprintf("begin code:ensure_loaded(%s), case erlang:function_exported(%s) of true -> %s; false -> %s end end", module, function, call, older)
}
