package adminui

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"pestle/internal/brokerapi"
)

// maxBody is the size of the largest request body that is passed on, in bytes.
const maxBody = 1 << 20

// unregisterPath is the UI's own request to delete a topic or channel only in the directories.
const unregisterPath = "/registration/delete"

// everywhere lists the requests that go to every cluster, with nsqadmin's names for them.
var everywhere = map[string]string{
	"POST /topic/create": "create_topic", "POST /channel/create": "create_channel",
	"POST /topic/delete": "delete_topic", "POST /channel/delete": "delete_channel",
	"POST /topic/empty": "empty_topic", "POST /channel/empty": "empty_channel",
	"POST /topic/pause": "pause_topic", "POST /channel/pause": "pause_channel",
	"POST /topic/unpause": "unpause_topic", "POST /channel/unpause": "unpause_channel",
}

// targeted lists the requests that do not, with the names of the changes among them.
var targeted = map[string]string{
	"GET /log": "", "GET /channel/peek": "", "GET /channel/redrive": "", "GET /topic/retention": "", "GET /channel/seek": "",
	"GET /topic/deduplication": "", "GET /access": "",

	"POST /pub": "publish", "POST /message/delete": "delete_message", "POST /channel/seek": "seek_channel",
	"POST /channel/policy": "set_policy", "DELETE /channel/policy": "remove_policy",
	"POST /channel/redrive": "start_redrive", "DELETE /channel/redrive": "stop_redrive",
	"POST /topic/retention": "set_retention", "DELETE /topic/retention": "remove_retention",
	"POST /topic/deduplication": "set_deduplication", "DELETE /topic/deduplication": "remove_deduplication",
	"POST /topic/grow": "grow_topic", "DELETE /access": "revoke_access",
	"POST /cluster/drain": "drain_node", "POST /cluster/transfer": "transfer_leadership",
	"POST /topic/tombstone":  "tombstone_topic_producer",
	"POST " + unregisterPath: "delete_registration",
}

// Change describes a change that was made through the UI, as nsqadmin's notifications do.
type Change struct {
	Action    string `json:"action"`
	Topic     string `json:"topic"`
	Channel   string `json:"channel,omitempty"`
	Node      string `json:"node,omitempty"`
	Timestamp int64  `json:"timestamp"` // in seconds since the Unix epoch
	User      string `json:"user,omitempty"`
	RemoteIP  string `json:"remote_ip"`
	UserAgent string `json:"user_agent"`
	URL       string `json:"url"`
	Via       string `json:"via"` // the host that serves the UI
}

// The error codes of a change that was made on only some hosts, and of one that a host did not answer.
const (
	codePartial     = "PARTIAL_FAILURE"
	codeUnconfirmed = "UNCONFIRMED"
)

// unconfirmed is the error of a change that was sent to a host, and may have been made there.
type unconfirmed struct{ error }

// forward handles api/broker/PATH, which sends PATH to the brokers. The parameter "via" names
// the node that receives a request for one node.
func (v *visit) forward() (any, error) {
	r := v.request
	c := call{method: r.Method, path: strings.TrimPrefix(r.URL.Path, "/api/broker"), query: r.URL.Query()}
	via := c.query.Get("via")
	c.query.Del("via")
	var err error
	if c.body, err = io.ReadAll(io.LimitReader(r.Body, maxBody+1)); err != nil {
		return nil, &apiError{http.StatusBadRequest, "INVALID_BODY", err.Error()}
	}
	if len(c.body) > maxBody {
		return nil, &apiError{http.StatusRequestEntityTooLarge, "BODY_TOO_BIG", fmt.Sprintf("the admin UI sends at most %d bytes", maxBody)}
	}
	body, err := v.perform(c, via)
	if _, is := errors.AsType[unconfirmed](err); is {
		err = &apiError{http.StatusBadGateway, codeUnconfirmed, err.Error()}
	}
	if !json.Valid(body) {
		body = []byte("{}") // "OK", or nothing
	}
	return json.RawMessage(body), err
}

// perform sends a request of the brokers' API to where it belongs, and reports it if it is a
// change.
func (v *visit) perform(c call, via string) (body []byte, err error) {
	route := c.method + " " + c.path
	action, known := targeted[route]
	if action = cmp.Or(action, everywhere[route]); !known && action == "" {
		return nil, &apiError{http.StatusNotFound, "NOT_FOUND", "the admin UI does not send " + route}
	}
	if c.timeout = v.cfg.Timeout; action != "" {
		if v.readOnly() {
			return nil, &apiError{http.StatusForbidden, "FORBIDDEN", "only the admin users may make changes"}
		}
		c.timeout = changeTimeout
	}
	switch {
	case v.cfg.Local != nil:
		body, err = v.performLocally(c, via)
	case known:
		body, err = v.performVia(c, via)
	default:
		err = v.performEverywhere(c)
	}
	if action != "" && v.cfg.Notify != nil && (err == nil || isPartial(err)) {
		r := v.request
		user, _, _ := r.BasicAuth()
		v.cfg.Notify(Change{
			Action: action, Topic: c.query.Get("topic"), Channel: c.query.Get("channel"), Node: cmp.Or(c.query.Get("node"), via), Timestamp: time.Now().Unix(),
			User: cmp.Or(v.user(), user), RemoteIP: r.RemoteAddr, UserAgent: r.UserAgent(), URL: v.base + r.URL.RequestURI(), Via: r.Host,
		})
	}
	return body, err
}

func isPartial(err error) bool {
	known := (*apiError)(nil)
	return errors.As(err, &known) && known.Code == codePartial
}

// performLocally sends a request to the node that serves the UI. If that node allows a peek but
// is not the leader, the leader's answer is preferred.
func (v *visit) performLocally(c call, via string) ([]byte, error) {
	body, err := v.send(local, c)
	var peeked brokerapi.Peek
	if err != nil || c.path != "/channel/peek" || json.Unmarshal(body, &peeked) != nil || peeked.Exact {
		return body, err
	}
	if better, err := v.performVia(c, via); err == nil {
		return better, nil
	}
	return body, nil
}

func (v *visit) performVia(c call, via string) ([]byte, error) {
	f, err := v.findBrokers()
	if err != nil {
		return nil, err
	}
	if c.path == unregisterPath {
		return nil, v.unregister(f, c)
	}
	n := f.node(via)
	if n == nil || !n.located {
		return nil, &apiError{http.StatusNotFound, "NODE_NOT_FOUND", fmt.Sprintf("no known node has the address %.100q", via)}
	}
	if c.path == "/topic/tombstone" {
		return nil, v.tombstone(f, n, c.query.Get("topic"))
	}
	body, err := v.ask(n.address, c)
	return body, naming(n.key, c, err)
}

// naming adds the host to an error that is not the host's own response.
func naming(host string, c call, err error) error {
	switch {
	case err == nil || statusOf(err) != 0:
		return err
	case c.method == http.MethodGet:
		return fmt.Errorf("%s: %w", host, err)
	}
	return unconfirmed{fmt.Errorf("%s did not confirm the change: %w", host, err)}
}

// outcome is the result of a change on one host.
type outcome struct {
	host string
	err  error
}

// performEverywhere sends a change to one node of each cluster. Creations and deletions also go
// to the directories, unless a broker has refused them.
func (v *visit) performEverywhere(c call) error {
	f, err := v.findBrokers()
	if err != nil {
		return err
	}
	outcomes := inParallel(f.clusters, func(x *cluster) outcome {
		_, err := v.ask(x.entry.address, c)
		return outcome{x.entry.key, naming(x.entry.key, c, err)}
	})
	refused := slices.ContainsFunc(outcomes, func(o outcome) bool { return o.err != nil && statusOf(o.err) != http.StatusNotFound })
	if (strings.HasSuffix(c.path, "/create") || strings.HasSuffix(c.path, "/delete")) && !refused && (v.trusted || len(outcomes) > 0) {
		outcomes = append(outcomes, v.changeDirectories(c)...)
	}
	for _, n := range f.lost {
		outcomes = append(outcomes, outcome{n.key, naming(n.key, c, n.err)})
	}
	return summarize(outcomes)
}

// summarize returns the result of a change on several hosts. A host that lacks the topic or
// channel does not count, unless all of them lack it.
func summarize(outcomes []outcome) error {
	var done, failures []string
	var failure error
	missing := error(&apiError{http.StatusBadGateway, "UPSTREAM_ERROR", "no broker is known"})
	for _, o := range outcomes {
		switch {
		case o.err == nil:
			done = append(done, o.host)
		case statusOf(o.err) == http.StatusNotFound:
			missing = o.err
		case statusOf(o.err) != 0:
			failure, failures = o.err, append(failures, o.host+": "+o.err.Error())
		default:
			failure, failures = cmp.Or(failure, o.err), append(failures, o.err.Error())
		}
	}
	switch {
	case len(done) == 0:
		return cmp.Or(failure, missing)
	case failure != nil:
		return &apiError{http.StatusBadGateway, codePartial, "the change was made only on " + strings.Join(done, ", ") + "; " + strings.Join(failures, "; ")}
	}
	return nil
}
