package explore

import (
	"encoding/json"
	"errors"
	"io"
)

// Request is one line of a worker's input.
type Request struct {
	Job
	Split bool // divide the job instead of performing it
}

// Response is one line of a worker's output. Each Request gets some with Partial set, and then
// one without.
type Response struct {
	Result
	Partial bool
	Parts   []Job
}

// Work answers requests until its input ends. Both streams are JSON lines.
func Work(in io.Reader, out io.Writer) error {
	s, err := NewSearcher()
	if err != nil {
		return err
	}
	defer s.Close()
	requests, responses := json.NewDecoder(in), json.NewEncoder(out)
	s.Progress = func(r Result) { _ = responses.Encode(Response{Result: r, Partial: true}) } // the final response reports a failure
	for err == nil {
		var request Request
		var response Response
		switch err = requests.Decode(&request); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
		case request.Split:
			response.Parts, err = s.Split(request.Job)
		default:
			response.Result, err = s.Search(request.Job)
		}
		if err == nil {
			err = responses.Encode(response)
		}
	}
	return err
}
