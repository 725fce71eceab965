package learn

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"pestle/internal/curl"
	"pestle/workload"
)

// This file sends the example.

// refusal is the error of an input that the service will never accept.
type refusal struct{ error }

// input returns the description of the inputs with a text as their body.
func (f *follower) input(template string) workload.Input {
	return workload.Input{Template: template, Keys: 1, IDForm: f.idForm}
}

// send sends the example once with a new id, and returns its empty trace.
func (f *follower) send(ctx context.Context) (*trace, error) {
	id := workload.ID{Producer: 1, Counter: f.accepted + 1}
	fill := func(text string) string { return string(f.input(text).Body(id)) }
	t := &trace{id: id.String(), marks: []mark{{text: fill("{id}"), form: f.idForm}}}
	var err error
	switch e := f.Example; {
	case e.Request != nil:
		var answer []byte
		t.example = e.Request.Body
		answer, err = f.request(ctx, fill)
		t.marks = append(t.marks, returnedMarks(answer, f.answer, t.marks[0].text)...)
		f.answer = answer
	case e.Command != nil:
		_, err = f.world.ExecSender(ctx, []string{"sh", "-c", "id=$0; " + e.Script(), fill("{id}")})
		if err != nil {
			err = failure{err}
		}
	default:
		err = f.world.Publish(ctx, id.Counter, fill(e.Body))
	}
	if err == nil {
		f.accepted++
	}
	return t, err
}

func (f *follower) request(ctx context.Context, fill func(string) string) (answer []byte, err error) {
	ctx, cancel := context.WithTimeout(ctx, answerWithin)
	defer cancel()
	earlier, err := f.preparation.Run(ctx, fill)
	if errors.Is(err, curl.ErrUnanswered) {
		return nil, err
	}
	var request *http.Request
	if err == nil {
		request, err = f.Example.Request.Build(ctx, fill, earlier)
	}
	if err != nil {
		return nil, refusal{err}
	}
	response, err := f.world.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	answer, err = io.ReadAll(io.LimitReader(response.Body, curl.MaxResponse))
	if response.StatusCode < http.StatusMultipleChoices {
		return answer, err
	}
	said := strings.TrimSpace(response.Header.Get("Location") + " " + curl.Gist(answer))
	err = fmt.Errorf("%s answered %s %s with HTTP %s %.300s", request.URL.Host, request.Method, cmp.Or(request.URL.Path, "/"), response.Status, said)
	if response.StatusCode < http.StatusBadRequest && f.Example.Request.Follows {
		err = fmt.Errorf("%w; an input follows no redirect despite --location, so write its final URL", err)
	}
	if response.StatusCode < http.StatusInternalServerError && response.StatusCode != http.StatusTooManyRequests {
		return nil, refusal{err}
	}
	if response.StatusCode == http.StatusInternalServerError {
		return nil, failure{err}
	}
	return nil, err
}

// failure is the error of an input that has reached the service. Its id may have the wrong form, or the
// service may still be starting.
type failure struct{ error }

// sendFirst sends the example until the project has started and accepts it. After a refusal, and after
// repeated failures, it tries the next form of the id.
func (f *follower) sendFirst(ctx context.Context) (*trace, error) {
	const failuresOfAForm = 20
	deadline := f.world.Now().Add(startWithin)
	announceAt := f.world.Now().Add(announceEvery)
	var problems []error
	for _, f.idForm = range f.Example.IDForms {
		for failures := 0; failures < failuresOfAForm; {
			f.world.BeginSample()
			t, err := f.send(ctx)
			if err == nil {
				return t, nil
			}
			if _, failed := errors.AsType[failure](err); failed {
				failures++
			}
			if _, refused := errors.AsType[refusal](err); refused || f.world.Now().After(deadline) {
				failures = failuresOfAForm
				f.preparation.Forget()
			}
			if failures == failuresOfAForm {
				problems = append(problems, err)
			}
			if f.world.Now().After(announceAt) {
				announceAt = f.world.Now().Add(announceEvery)
				f.world.Progress(fmt.Sprintf("note: the example is not accepted yet: %.200s", err))
			}
			if err := f.pause(ctx, readEvery); err != nil {
				return nil, err
			}
		}
	}
	return nil, fmt.Errorf("the example was not accepted: %w", problems[0])
}
