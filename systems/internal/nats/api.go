package nats

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"pestle/systems"
)

// Error codes of the JetStream API.
const (
	noPeers        jetstream.ErrorCode = 10005 // too few servers are online, as while they are still discovering each other
	notStreamPeer  jetstream.ErrorCode = 10040 // the server has no replica of the stream
	notClusterPeer jetstream.ErrorCode = 10044 // the server is not a member of the cluster
	invalidJSON    jetstream.ErrorCode = 10025 // the request has an unknown field or a value of the wrong type
	invalidConfig  jetstream.ErrorCode = 10052 // the stream's configuration is not valid
)

// requestTimeout limits one request. A cluster without a leader does not answer at all.
const requestTimeout = 5 * time.Second

// dial opens a connection for the harness's own requests, to one server. It does not
// reconnect. The caller closes the connection.
func dial(n systems.Node, options ...nats.Option) (jetstream.JetStream, error) {
	conn, err := nats.Connect("nats://"+n.TCP, append([]nats.Option{login(n.Auth), nats.Name("harness"), nats.NoReconnect(), nats.Timeout(time.Second)}, options...)...)
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", n.Name, err)
	}
	js, err := jetstream.New(conn)
	if err != nil {
		conn.Close()
	}
	return js, err
}

// dialAny connects to the first of the nodes that accepts a connection.
func dialAny(nodes []systems.Node) (js jetstream.JetStream, err error) {
	err = errors.New("there is no server to connect to")
	for _, n := range nodes {
		if js, err = dial(n); err == nil {
			break
		}
	}
	return js, err
}

// call sends a request to the JetStream API, and decodes the response into out unless out is
// nil. An error response is returned as a *jetstream.APIError.
func call(ctx context.Context, js jetstream.JetStream, subject string, request, out any) (err error) {
	var body []byte
	if request != nil {
		if body, err = json.Marshal(request); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	reply, err := js.Conn().RequestWithContext(ctx, "$JS.API."+subject, body)
	if err != nil {
		return fmt.Errorf("%s: %w", subject, err)
	}
	var response struct {
		Error *jetstream.APIError `json:"error"`
	}
	switch err = json.Unmarshal(reply.Data, &response); {
	case err != nil:
	case response.Error != nil:
		err = response.Error
	case out != nil:
		err = json.Unmarshal(reply.Data, out)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", subject, err)
	}
	return nil
}

// callAsSystem sends a request that only the system account may make.
func (s System) callAsSystem(ctx context.Context, n systems.Node, subject string, request any) error {
	if s.ConfiguredElsewhere() {
		return fmt.Errorf("%w: %s needs the system account, which Pestle has only on servers that it starts", systems.ErrUnsupported, subject)
	}
	js, err := dial(n, nats.UserInfo(systemUser, systemPassword))
	if err != nil {
		return err
	}
	defer js.Conn().Close()
	return call(ctx, js, subject, request, nil)
}

// hasCode reports whether err is an error response with one of the codes.
func hasCode(err error, codes ...jetstream.ErrorCode) bool {
	failure, ok := errors.AsType[*jetstream.APIError](err)
	return ok && slices.Contains(codes, failure.ErrorCode)
}
