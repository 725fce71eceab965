package generator

import (
	"encoding/json"
	"fmt"
	"strings"

	"pestle/broker/nsq"
	"pestle/history/queue"
)

// requestTimeout is how long a client waits for a response. A broker gives up after 5 s.
const requestTimeout = 6 * second

// abandonedFor delays the result of an abandoned request, whose remaining steps the broker still takes.
const abandonedFor = 300 * millisecond

// The HTTP methods and statuses.
const (
	get, post, remove = "GET", "POST", "DELETE"

	statusOK, statusBadRequest, statusNotFound, statusInternalError = 200, 400, 404, 500
)

// call is an HTTP request with its records for the history.
type call struct {
	Request
	records []queue.Request // one for each change that the request can make
	// read completes the result from the body of a successful response, and may record what the
	// response lists. It may be nil.
	read func(body []byte, result *queue.Result) error

	broker string // where it was last sent
	pinned bool   // it goes to that broker instead of a random one
}

// at makes the call go to one broker.
func (c *call) at(broker string) *call {
	c.broker, c.pinned = broker, true
	return c
}

// newCall returns a call whose query names the topic and the channel of its record.
func newCall(method, path string, r queue.Request) *call {
	c := &call{Request: Request{Method: method, Target: path}, records: []queue.Request{r}, read: readDiscarded}
	if c.with("topic", r.Topic); r.Channel != "" {
		c.with("channel", r.Channel)
	}
	return c
}

// with adds a query parameter.
func (c *call) with(name string, value any) *call {
	separator := "?"
	if strings.Contains(c.Target, "?") {
		separator = "&"
	}
	c.Target += separator + name + "=" + escape(fmt.Sprint(value))
	return c
}

// withBody sets a JSON body.
func (c *call) withBody(o object) *call {
	c.Body = []byte(o.String())
	return c
}

// exchange sends a request that the history does not record. The callback runs exactly once,
// unless the generator is done by then.
func (g *Generator) exchange(broker string, r Request, answered func(Response)) {
	open := true
	end := func(response Response) {
		if open && !g.done {
			open = false
			answered(response)
		}
	}
	if broker == "" {
		g.world.After(100*millisecond, func() { end(Response{Status: NotSent}) })
		return
	}
	g.world.Ask(broker, r, func(response Response) {
		if r.AbandonAfter > 0 && response.Status == NoResponse {
			g.world.After(abandonedFor, func() { end(response) })
			return
		}
		end(response)
	})
	g.world.After(requestTimeout, func() { end(Response{Status: NoResponse}) })
}

// begin numbers and records a request that is about to be sent.
func (g *Generator) begin(r queue.Request, broker string) (number int) {
	g.requests++
	g.pending++
	r.N, r.Broker = g.requests, broker
	g.record(&r)
	return r.N
}

// end records the result of a request.
func (g *Generator) end(result queue.Result) {
	g.pending--
	if result.Outcome == queue.Unknown {
		g.activeAt = g.world.Now()
	}
	g.record(&result)
}

// send sends a request once, and records it with its result.
func (g *Generator) send(c *call, then func(queue.Result)) {
	if g.done {
		return
	}
	if !c.pinned {
		c.broker = g.anyBroker()
	}
	broker, first := c.broker, g.requests+1
	for _, r := range c.records {
		g.begin(r, broker)
	}
	g.exchange(broker, c.Request, func(response Response) {
		result := g.resultOf(c, broker, first, response)
		for i := range c.records {
			result.N = first + i
			g.end(result)
		}
		then(result)
	})
}

// insist sends a request to random brokers until one accepts it or refuses it for good, or the
// generator is stopped.
func (g *Generator) insist(c *call, then func()) {
	g.send(c, func(r queue.Result) {
		if r.Outcome == queue.OK || r.Outcome == queue.Refused && !isTemporary(r.Code) {
			g.later(0, then)
			return
		}
		g.later(g.draws.Between(50*millisecond, 400*millisecond), func() { g.insist(c, then) })
	})
}

// isTemporary reports whether a request that was refused with a code may succeed when it is
// repeated.
func isTemporary(code string) bool { return code == "" || nsq.Code(code).Info().Retry }

// outcomeOf returns what the manual says about a request that failed with an error code.
func outcomeOf(code string) queue.Outcome {
	if nsq.Code(code).Info().Unknown {
		return queue.Unknown
	}
	return queue.Refused
}

// resultOf interprets the response to the call whose first record has the given number.
func (g *Generator) resultOf(c *call, broker string, number int, response Response) queue.Result {
	result := queue.Result{N: number, Outcome: queue.OK}
	switch response.Status {
	case NotSent:
		result.Outcome = queue.Refused
	case NoResponse:
		result.Outcome = queue.Unknown
	case statusOK:
		if c.read == nil {
			break
		}
		if err := c.read(response.Body, &result); err != nil {
			g.complain(broker, fmt.Sprintf("the response to %s %.200s is malformed (%v): %.200q", c.Method, c.Target, err, response.Body))
			result.Outcome = queue.Unknown
		}
	default:
		var failure struct{ Message, Detail string }
		_ = json.Unmarshal(response.Body, &failure) // without a code, the outcome is unknown
		result.Code, result.Outcome = failure.Message, outcomeOf(failure.Message)
		if c.hasSteps() && !strings.HasPrefix(failure.Message, "INVALID_") {
			result.Outcome = queue.Unknown
		}
		if c.isUnexpected(response.Status, failure.Message) {
			g.complain(broker, fmt.Sprintf("the valid request %s %.200s %.200s got the status %d: %.200s", c.Method, c.Target, c.Body, response.Status, response.Body))
		}
	}
	return result
}

// hasSteps reports whether the request can fail after it has made some of its changes.
func (c *call) hasSteps() bool {
	return strings.HasPrefix(c.Target, "/topic/apply") || len(c.records) > 0 && c.records[0].Op == queue.CreateChannel && c.records[0].To.Kind != ""
}

// isUnexpected reports whether an error says that a well-formed request is malformed, or that its
// handler has failed. Some codes with status 400 depend on the state of the topic.
func (c *call) isUnexpected(status int, code string) bool {
	if len(c.records) > 0 && c.records[0].Invalid {
		return false
	}
	switch code {
	case "INVALID_POSITION", "INVALID_TOPICS", "INVALID_REDRIVE", "MISSING_ARG_PARTITION", "INVALID_ARG_PARTITION":
		return false
	}
	return status == statusBadRequest || status == statusInternalError || code == "NOT_FOUND" || code == "METHOD_NOT_ALLOWED"
}
