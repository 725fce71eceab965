package server

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"pestle/broker/internal/access"
	"pestle/broker/internal/keyvalue"
	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
	"pestle/internal/brokerapi"
)

// pull handles POST /channel/pull, which waits for messages and leases them to the caller.
func (s *httpAPI) pull(r *http.Request) (any, error) {
	req, values, err := channelRequest(r, step.ReqPull)
	if err != nil {
		return nil, err
	}
	if req.Pull, err = s.pullOf(values); err != nil {
		return nil, err
	}
	req.Pull.From = workerOf(r)
	// net/http notices that a client has left only after the body was read.
	if body, err := s.readBody(r, smallInput, "BODY_TOO_BIG"); err != nil || len(body) > 0 && string(body) != "{}" {
		return nil, &httpError{http.StatusBadRequest, "INVALID_BODY", "this request takes no body; put max, wait and lease into the query"}
	}
	req.Pull.Caller = s.watchPuller(r.Context(), req.Topic, req.Channel)
	reply, err := s.ask(r.Context(), req)
	if err == nil {
		_, err = s.recheck(r.Context(), access.From(r.Context()), req.Topic, req.Channel)
	}
	if r.Context().Err() != nil || err != nil && len(reply.Pulled) > 0 {
		req.Kind, reply.Pulled = step.ReqCancelPull, nil
		_, _ = s.ask(context.WithoutCancel(r.Context()), req) // fails only if the broker has stopped
	}
	out := brokerapi.Pulled{Messages: make([]brokerapi.PulledMessage, len(reply.Pulled))}
	for i, m := range reply.Pulled {
		out.Messages[i] = describePulled(m)
	}
	return out, err
}

// maxUserAgent is the number of characters of a worker's User-Agent that the statistics keep.
const maxUserAgent = 200

func workerOf(r *http.Request) step.Worker {
	host, _, _ := net.SplitHostPort(r.RemoteAddr) // empty if the request did not come over TCP
	return step.Worker{Address: r.RemoteAddr, Host: host, UserAgent: fmt.Sprintf("%.*s", maxUserAgent, r.UserAgent())}
}

func (s *httpAPI) pullOf(values url.Values) (*step.Pull, error) {
	count, countErr := numberParam(values, "max", 1, 1, step.MaxItems)
	wait, waitErr := durationParam(values, "wait", step.Nanos(nsq.DefaultPullWaitMS), 0, step.Nanos(nsq.MaxPullWaitMS))
	lease, leaseErr := durationParam(values, "lease", step.Nanos(s.limits.MsgTimeoutMS), int64(time.Second), step.Nanos(s.limits.MaxMsgTimeoutMS))
	return &step.Pull{Key: s.engine.requests.Add(1), Count: int64(count), Wait: wait, Lease: lease}, errors.Join(countErr, waitErr, leaseErr)
}

// durationParam returns a query parameter in ns, or missing if it is absent.
func durationParam(values url.Values, parameter string, missing, least, most int64) (int64, error) {
	if !values.Has(parameter) {
		return missing, nil
	}
	ns, valid := keyvalue.ParseDuration(values.Get(parameter))
	if !valid || ns < least || ns > most {
		return 0, &httpError{http.StatusBadRequest, "INVALID_ARG_" + strings.ToUpper(parameter),
			fmt.Sprintf("give a duration with its unit, from %s to %s", keyvalue.FormatDuration(least), keyvalue.FormatDuration(most))}
	}
	return ns, nil
}

func describePulled(m step.PulledMessage) brokerapi.PulledMessage {
	content := state.Open(m.Stored, m.Sum)
	out := brokerapi.PulledMessage{
		ID: m.Lease.MessageID().String(), Receipt: formatLease(m.Lease), Attempts: m.Attempts, Timestamp: m.LogTime,
		Key: describeKey(content.Key), Headers: describeHeaders(content.Headers), Partition: m.Origin.Partition, Offset: m.Origin.Offset,
	}
	out.TTL = out.Headers[nsq.TTLHeader]
	delete(out.Headers, nsq.TTLHeader) // a consumer that forwards the headers must not make its output expire
	if utf8.Valid(content.Body) {
		out.Body = string(content.Body)
	} else {
		out.BodyBase64 = content.Body
	}
	return out
}

// formatLease returns a receipt: four hexadecimal numbers with hyphens between them.
func formatLease(l step.LeaseID) string {
	receipt := make([]byte, 0, 4*17)
	for _, n := range [...]uint64{l.Node, l.Life, l.Serial, l.Position} {
		receipt = append(strconv.AppendUint(receipt, n, 16), '-')
	}
	return string(receipt[:len(receipt)-1])
}

func parseLease(receipt string) (l step.LeaseID, valid bool) {
	rest := receipt
	for _, n := range [...]*uint64{&l.Node, &l.Life, &l.Serial, &l.Position} {
		var digits string
		digits, rest, _ = strings.Cut(rest, "-")
		*n, _ = strconv.ParseUint(digits, 16, 64) // an invalid number does not survive the comparison below
	}
	return l, formatLease(l) == receipt
}

// answer handles POST /channel/answer, which finishes, gives back or extends pulled messages.
func (s *httpAPI) answer(r *http.Request) (any, error) {
	req, _, err := channelRequest(r, step.ReqAnswer)
	if err != nil {
		return nil, err
	}
	if req.Answers, err = readList(s, r, s.newAnswerParser().parse); err != nil {
		return nil, err
	}
	reply, err := s.ask(r.Context(), req)
	return describeResults(reply.Results), err
}

var actions = map[string]step.Action{"finish": step.Finish, "retry": step.Retry, "postpone": step.Postpone, "reject": step.Reject, "extend": step.Extend}

// answerParser parses the brokerapi.Answer objects of one request. Building its fields costs more than
// reading an object.
type answerParser struct {
	maxRequeueMS int64
	fields       []keyvalue.Field

	// The fields write to these.
	answer          step.LeaseAnswer
	receipt, action string
	delay           int64
}

func (s *httpAPI) newAnswerParser() *answerParser {
	p := &answerParser{maxRequeueMS: s.limits.MaxRequeueMS}
	a := &p.answer
	p.fields = []keyvalue.Field{
		keyvalue.String("receipt", &p.receipt, "the receipt of a pulled message", func(text string) (ok bool) { a.Lease, ok = parseLease(text); return ok }),
		keyvalue.String("action", &p.action, "finish, retry, postpone, reject or extend", func(text string) (ok bool) { a.Action, ok = actions[text]; return ok }),
		keyvalue.Duration("delay", &p.delay, 0, step.MaxDuration),
		keyvalue.String("reason", &a.Reason, fmt.Sprintf("a string of at most %d bytes", nsq.MaxReason), func(text string) bool { return len(text) <= nsq.MaxReason }),
	}
	return p
}

func (p *answerParser) parse(object []byte) (step.LeaseAnswer, error) {
	*p = answerParser{maxRequeueMS: p.maxRequeueMS, fields: p.fields}
	given, err := keyvalue.Read(object, p.fields...)
	a, receipt, action, delay := p.answer, p.receipt, p.action, p.delay
	a.DelayMS = ceilMS(delay)
	switch delayed := slices.Contains(given, "delay"); {
	case err != nil:
	case receipt == "" || action == "":
		err = errors.New("an answer needs a receipt and an action")
	case a.Action == step.Postpone && !delayed:
		err = errors.New(`postpone needs a delay, such as "30s"`)
	case a.Action == step.Retry && a.DelayMS > p.maxRequeueMS:
		err = fmt.Errorf("the delay of a retry may be at most %s (--max-req-timeout); use postpone for a longer one", keyvalue.FormatDuration(step.Nanos(p.maxRequeueMS)))
	case a.Action != step.Postpone && a.Action != step.Retry && delayed:
		err = fmt.Errorf("%s takes no delay", action)
	case a.Action != step.Reject && a.Reason != "":
		err = fmt.Errorf("%s takes no reason", action)
	}
	return a, err
}
