package sim

import (
	"pestle/broker/step"
	"pestle/sim/internal/simhttp"
)

// request sends a POST request to a broker, and waits for the response. Its status is 0 if there is none.
func (e *epilogue) request(b *broker, target, body string) simhttp.Response {
	var response simhttp.Response
	isAnswered := false
	e.submit(e.now(), &request{
		http: &simhttp.Request{Method: "POST", Target: target, Body: []byte(body)}, asked: &step.Request{}, broker: b.process,
		answered: func(got simhttp.Response) { response, isAnswered = got, true },
	})
	e.await(epiloguePatience, func() bool { return isAnswered })
	return response
}

// ask sends a POST request to the first member, and requires its success.
func (e *epilogue) ask(target, body string) {
	b := e.members[0]
	switch response := e.request(b, target, body); response.Status {
	case statusOK:
	case 0:
		e.violate(b.name, "%s did not answer POST %s although no fault was active", b.name, target)
	default:
		e.violate(b.name, "%s refused POST %s although no fault was active: %s", b.name, target, response.Body)
	}
}
