package nats

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"pestle/history"
	"pestle/systems"
	"pestle/systems/adapter"
	"pestle/systems/target"
)

// During an election every server reports 0 pending messages, and Survey must not trust
// that.
func TestSurveyWithoutALeader(t *testing.T) {
	for leader, want := range map[string]history.Survey{
		"":         {Metadata: "broker-1"},
		"broker-2": {Metadata: "broker-1", Leader: "broker-2", Left: map[string]int64{"all": 0}, Channels: map[string]string{"all": "broker-2"}},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `{"meta_cluster":{"leader":"broker-1"},"account_details":[{"stream_detail":[{"name":"orders","cluster":{"leader":%q},
				"consumer_detail":[{"name":"all","cluster":{"leader":%[1]q},"num_pending":0,"num_ack_pending":0}]}]}]}`, leader)
		}))
		defer server.Close()
		var nodes []systems.Node
		for i := range 3 {
			nodes = append(nodes, systems.Node{Name: fmt.Sprintf("broker-%d", i+1), Endpoints: systems.Endpoints{Call: strings.TrimPrefix(server.URL, "http://")}})
		}
		s := System{Target: target.Target{Kind: "nats", Nodes: 3}.Complete()}
		if found := s.Survey(t.Context(), nodes, "orders"); !reflect.DeepEqual(found, want) {
			t.Errorf("led by %q they say %+v, want %+v", leader, found, want)
		}
	}
}

// A send counts as refused only if no server can have stored it.
func TestOutcome(t *testing.T) {
	for _, c := range []struct {
		err     error
		refused bool
	}{
		{jetstream.ErrNoStreamResponse, true},
		{nats.ErrReconnectBufExceeded, true},
		{&jetstream.APIError{Code: 400, ErrorCode: 10054}, true},  // the message is too large
		{&jetstream.APIError{Code: 503, ErrorCode: 10077}, false}, // the store failed
		{&jetstream.APIError{Code: 503, ErrorCode: 10023}, false}, // the server is out of storage
		{&jetstream.APIError{Code: 400, ErrorCode: 10002}, false}, // the account is out of storage
		{&jetstream.APIError{Code: 503, ErrorCode: 10063}, false}, // sequence mismatch while applying a committed entry
		{&jetstream.APIError{Code: 503}, false},                   // the Raft proposal failed
		{&jetstream.APIError{Code: 400, ErrorCode: 19999}, false}, // a code of a future release
		{nats.ErrTimeout, false},
	} {
		if refused := reflect.TypeOf(outcome(c.err)) == reflect.TypeOf(adapter.Refused(errors.New(""))); refused != c.refused {
			t.Errorf("after %v it is refused: %t, want %t", c.err, refused, c.refused)
		}
	}
}
