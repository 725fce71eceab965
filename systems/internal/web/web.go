// Package web calls the HTTP APIs of the nodes under test and decodes their JSON responses.
//
//	var about struct{ Version string }
//	err := web.Get(ctx, node, "/info", nil, &about)
package web

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"pestle/internal/brokerapi"
	"pestle/internal/direct"
	"pestle/systems"
	"pestle/systems/internal/secure"
)

// callTimeout limits one HTTP call, so that a paused or dead node cannot stall the run.
const callTimeout = time.Second

// patientTimeout limits a call whose response is worth a longer wait.
const patientTimeout = 5 * time.Second

var quick, patient = direct.Client(callTimeout), direct.Client(patientTimeout)

// Get sends a GET request to a node and decodes the JSON response into out, unless out is
// nil. A status other than 200 OK results in a *brokerapi.Error. For a status below 500, the error
// also matches systems.ErrRefused: the request itself is wrong, so another node cannot help.
func Get(ctx context.Context, n systems.Node, path string, query map[string]string, out any) error {
	return call(ctx, quick, http.MethodGet, n, path, query, out)
}

// GetPatiently is Get for a caller that must not mistake a busy node for an absent one.
func GetPatiently(ctx context.Context, n systems.Node, path string, query map[string]string, out any) error {
	return call(ctx, patient, http.MethodGet, n, path, query, out)
}

// GetWithAnyStatus is Get for an answer whose JSON body matters even if its status is not 200 OK.
func GetWithAnyStatus(ctx context.Context, n systems.Node, path string, query map[string]string, out any) error {
	client := clientOf(patient, n)
	send := client.Send
	client.Send = func(request *http.Request) (*http.Response, error) {
		response, err := send(request)
		if err == nil {
			response.StatusCode = http.StatusOK
		}
		return response, err
	}
	return client.Get(ctx, path, valuesOf(query), out)
}

func valuesOf(query map[string]string) url.Values {
	values := url.Values{}
	for key, value := range query {
		values.Set(key, value)
	}
	return values
}

// Post sends a POST request to a node and discards the response body.
func Post(ctx context.Context, n systems.Node, path string, query map[string]string) error {
	return call(ctx, quick, http.MethodPost, n, path, query, nil)
}

// Change sends a request with a JSON body, which may be nil, to the path that consists of the segments.
// They may contain slashes. Any status of the class 200 is a success.
func Change(ctx context.Context, n systems.Node, method string, body []byte, segments ...string) error {
	client := clientOf(patient, n)
	send := client.Send
	client.Send = func(request *http.Request) (*http.Response, error) {
		request.URL.RawPath = ""
		for _, segment := range segments {
			request.URL.RawPath += "/" + url.PathEscape(segment)
		}
		response, err := send(request)
		if err == nil && response.StatusCode < http.StatusMultipleChoices {
			response.StatusCode = http.StatusOK
		}
		return response, err
	}
	header := http.Header{"Content-Type": {"application/json"}}
	_, err := client.Do(ctx, brokerapi.Request{Method: method, Path: "/" + strings.Join(segments, "/"), Header: header, Body: body})
	return markRefusal(err)
}

// Client returns a client for the typed calls of a Pestle broker's API, with the timeout of Get.
func Client(n systems.Node) brokerapi.Client { return clientOf(quick, n) }

func clientOf(client *http.Client, n systems.Node) brokerapi.Client {
	return brokerapi.Client{
		Address: n.Call, // it may start with "user:password@"
		Send:    func(request *http.Request) (*http.Response, error) { return secure.API(n).Do(client, request) },
	}
}

func call(ctx context.Context, client *http.Client, method string, n systems.Node, path string, query map[string]string, out any) error {
	if direct.IsPatient(ctx) {
		client = patient
	}
	if n.Call == "" {
		return fmt.Errorf("%w: target.running gives no http address for %s", errors.ErrUnsupported, n.Name)
	}
	_, err := clientOf(client, n).Decode(ctx, brokerapi.Request{Method: method, Path: path, Query: valuesOf(query)}, out)
	return markRefusal(err)
}

func markRefusal(err error) error {
	if status := brokerapi.StatusOf(err); status != 0 && status < http.StatusInternalServerError {
		return refused{err}
	}
	return err
}

// refused makes an error match systems.ErrRefused without changing its text.
type refused struct{ error }

func (r refused) Unwrap() []error { return []error{r.error, systems.ErrRefused} }

// Anonymous returns the node without its password and token, for an API that has no login.
func Anonymous(n systems.Node) systems.Node {
	auth := secure.Node(n).Auth
	auth.PasswordEnv, auth.PasswordFile, auth.TokenEnv, auth.TokenFile = "", "", "", ""
	n.Auth = &auth
	return n
}

// CheckLogin is systems.LoginChecker for a node's HTTP API, if it has one. advice is for a
// refused login, and may be "".
func CheckLogin(ctx context.Context, n systems.Node, path, advice string) error {
	if n.Call == "" {
		return nil
	}
	api := secure.API(n)
	return api.Check(ctx, func(ctx context.Context) error {
		err := GetPatiently(ctx, n, path, nil, nil)
		if err == nil {
			return nil
		}
		err = fmt.Errorf("its HTTP API at %s: %w", api.Address, err)
		if _, plain := errors.AsType[tls.RecordHeaderError](err); plain {
			return secure.Rejected(err, "Set http to the HTTPS port, or set target.auth.plain_http: true to send the credentials there without TLS.")
		}
		if status := brokerapi.StatusOf(err); status == http.StatusUnauthorized || status == http.StatusForbidden {
			return secure.Rejected(err, advice)
		}
		return err
	})
}
