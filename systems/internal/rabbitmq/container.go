package rabbitmq

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"strings"

	"pestle/systems"
)

// This file handles the nodes that run from an image.

// containers is a cluster that can run a command in the container of a node.
type containers interface {
	Exec(ctx context.Context, n systems.Node, c systems.Command, output io.Writer) error
}

// CookieVariable gives the Erlang cookie to a node that runs from an image.
const CookieVariable = "RABBITMQ_ERLANG_COOKIE"

// callScript passes the expression $1 to erl_call, which is beside erl if it is not on PATH. The
// cookie goes through a private file, because every user of the machine can read a command line.
const callScript = `program=$(command -v erl_call) || program=$(dirname "$(readlink -f "$(command -v erl)")")/erl_call
home=$(mktemp -d) || exit 1
trap 'rm -r "$home"' EXIT
printf %s "$` + CookieVariable + `" >"$home/.erlang.cookie"
printf '%s\n' "$1" | HOME=$home "$program" -address "$2" -h "$3" -e`

// defaultDistribution is the port on which a node listens for other Erlang nodes by default.
const defaultDistribution = "25672"

// Environment returns the variables of a node that runs from an image, apart from CookieVariable.
func (s *System) Environment(n systems.Node) map[string]string {
	return map[string]string{
		"RABBITMQ_NODENAME": nameOf(n), "RABBITMQ_USE_LONGNAME": "false", "RABBITMQ_DIST_PORT": defaultDistribution,
		"RABBITMQ_DEFAULT_USER": guest, "RABBITMQ_DEFAULT_PASS": guest, "RABBITMQ_DEFAULT_VHOST": "/", "RABBITMQ_LOGS": "-",
		"RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": timerArgs + s.thresholdArgs(),
	}
}

// callInContainer is callNode for a node that runs from an image.
func (s *System) callInContainer(ctx context.Context, n systems.Node, program, caller string) ([]byte, error) {
	in, ok := s.cluster.(containers)
	if !ok {
		return nil, fmt.Errorf("%w: this world cannot run a command in a node's container", systems.ErrUnsupported)
	}
	var output bytes.Buffer
	args := []string{"sh", "-c", callScript, "sh", program, "127.0.0.1:" + defaultDistribution, caller}
	err := in.Exec(ctx, n, systems.Command{Args: args}, &output)
	const notFound = "exit status 127"
	text := strings.TrimSpace(output.String())
	switch {
	case err == nil:
		return output.Bytes(), nil
	case strings.Contains(err.Error(), notFound):
		return nil, fmt.Errorf("%w: the image has no erl_call: %.200s", systems.ErrUnsupported, text)
	default:
		return nil, fmt.Errorf("no answer: %w %.200s", err, text)
	}
}
