package server

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/http"
	"slices"
	"unicode/utf8"

	"pestle/broker/internal/keyvalue"
	"pestle/broker/nsq"
	"pestle/broker/step"
	"pestle/internal/brokerapi"
)

// publishBatch handles POST /publish, whose messages each have their own key, headers and result.
func (s *httpAPI) publishBatch(r *http.Request) (any, error) {
	values, err := parameters(r)
	if err != nil {
		return nil, err
	}
	topic, err := name(values, "topic", "INVALID_TOPIC")
	if err != nil {
		return nil, err
	}
	if len(r.Header["Idempotency-Key"]) > 0 {
		return nil, &httpError{http.StatusBadRequest, "INVALID_IDEMPOTENCY_KEY", "this route takes no Idempotency-Key header; give each message an idempotency_key"}
	}
	batch, err := readList(s, r, parseBatchMessage)
	if err != nil {
		return nil, err
	}
	trace := traceOf(r.Header)
	for i := range batch {
		batch[i].Topic, batch[i].Trace = topic, trace
	}
	reply, err := s.ask(r.Context(), step.Request{Kind: step.ReqBatch, Topic: topic, Batch: batch})
	return describeResults(reply.Results), err
}

// readList reads a request body that is a JSON list of objects.
func readList[T any](s *httpAPI, r *http.Request, parse func(object []byte) (T, error)) ([]T, error) {
	if err := decodeBody(r, s.limits.MaxBodySize); err != nil {
		return nil, err
	}
	body, err := s.readBody(r, s.limits.MaxBodySize, "BODY_TOO_BIG")
	if err != nil {
		return nil, err
	}
	list, err := parseList(body, parse)
	if err != nil {
		return nil, &httpError{http.StatusBadRequest, "INVALID_BODY", err.Error()}
	}
	return list, nil
}

func parseList[T any](body []byte, parse func(object []byte) (T, error)) (list []T, err error) {
	if !utf8.Valid(body) {
		return nil, errors.New("the body is not valid UTF-8; a binary message belongs in body_base64")
	}
	d := json.NewDecoder(bytes.NewReader(body))
	if first, _ := d.Token(); first != json.Delim('[') || !d.More() {
		return nil, fmt.Errorf("the body must be a JSON list of 1 to %d objects", step.MaxItems)
	}
	for d.More() {
		if len(list) == step.MaxItems {
			return nil, fmt.Errorf("the list has more than %d items; send fewer at once", step.MaxItems)
		}
		var object json.RawMessage
		var item T
		if err = d.Decode(&object); err == nil && object[0] != '{' {
			err = fmt.Errorf("%.40s is not a JSON object", object)
		}
		if err == nil {
			item, err = parse(object)
		}
		if err != nil {
			return nil, fmt.Errorf("item %d: %w", len(list)+1, err)
		}
		list = append(list, item)
	}
	if string(bytes.Trim(body[d.InputOffset():], " \t\r\n")) != "]" {
		return nil, errors.New("the body must end with the closing bracket of its list")
	}
	return list, nil
}

func anyText(string) bool { return true }

// ceilMS converts nanoseconds to milliseconds so that a delay is never shortened.
func ceilMS(ns int64) int64 { return (ns + step.Millisecond - 1) / step.Millisecond }

// parseBatchMessage parses a brokerapi.BatchMessage. The core checks the sizes.
func parseBatchMessage(object []byte) (req step.Request, err error) {
	var text, key, once, ttl string
	var body, headers []byte
	var partition, delay int64
	given, err := keyvalue.Read(object,
		keyvalue.String("body", &text, "a string", anyText),
		keyvalue.Field{Key: "body_base64", Want: "a string in base64", Set: func(v []byte) bool { return v[0] == '"' && json.Unmarshal(v, &body) == nil }},
		keyvalue.String("key", &key, "a string", anyText),
		keyvalue.Int("partition", &partition, 0, math.MaxInt32),
		keyvalue.String("idempotency_key", &once, "a string that is not empty", func(s string) bool { return s != "" }),
		keyvalue.Field{Key: "headers", Want: "an object of strings", Set: func(v []byte) bool { headers = v; return v[0] == '{' }},
		keyvalue.Duration("delay", &delay, 0, step.MaxDuration),
		keyvalue.String("ttl", &ttl, `a duration such as "30s"`, anyText))
	if err == nil {
		err = keyvalue.CheckSurrogates(object)
	}
	if err != nil {
		return req, err
	}
	if slices.Contains(given, "body") == slices.Contains(given, "body_base64") {
		return req, errors.New("give either body or body_base64")
	}
	x, err := parseHeaders(headers)
	if err != nil {
		return req, fmt.Errorf("headers: %w", err)
	}
	x.IdempotencyKey = once
	req = step.Request{Kind: step.ReqPublish, Bodies: [][]byte{append(body, text...)}, DeferMS: ceilMS(delay), LongDelay: true}
	if slices.Contains(given, "key") {
		x.Key = append([]byte{}, key...)
	}
	if slices.Contains(given, "ttl") {
		x.Headers = append(x.Headers, nsq.Header{Name: []byte(nsq.TTLHeader), Value: []byte(ttl)})
	}
	if slices.Contains(given, "partition") {
		req.Partition = new(int(partition))
	}
	if !x.IsZero() {
		req.Extension = x
	}
	return req, nil
}

// maxHeadersJSON is more than the longest JSON form of valid headers, in bytes.
const maxHeadersJSON = 8 * nsq.MaxHeaderBytes

func parseHeaders(object []byte) (*nsq.Extension, error) {
	if len(object) > maxHeadersJSON {
		return nil, fmt.Errorf("the names and values may have %d bytes in all", nsq.MaxHeaderBytes)
	}
	x, err := nsq.ParseExtension(object)
	if err == nil && (x.Key != nil || x.IdempotencyKey != "") {
		err = errors.New("the names ##key and ##idempotency_key are reserved; use the fields key and idempotency_key")
	}
	return x, err
}

// describeResults returns the response to a batch of publishes or answers.
func describeResults(results []step.Reply) brokerapi.BatchResults {
	out, failed := brokerapi.BatchResults{Results: make([]brokerapi.BatchResult, len(results))}, 0
	for i, r := range results {
		if r.Code != "" {
			out.Results[i].Error = &brokerapi.Error{Code: r.Code, Detail: r.Text}
			failed++
		} else if r.Stored.Count > 0 {
			out.Results[i].Receipt = new(describeReceipt(r.Stored, false))
		}
	}
	if failed > 0 {
		out.Code, out.Detail = string(nsq.CodeBatchIncomplete), fmt.Sprintf("%d of %d items failed; see results", failed, len(results))
	}
	return out
}

// incompleteStatus returns the status of a batch in which an item has failed. Proxies and HTTP
// libraries repeat a request after 503, so that status requires that no item can have taken effect.
func incompleteStatus(batch brokerapi.BatchResults) int {
	for _, r := range batch.Results {
		if r.Error == nil || !isUnavailable(nsq.Code(r.Error.Code).Info()) {
			return nsq.CodeBatchIncomplete.Info().Status
		}
	}
	return http.StatusServiceUnavailable
}

// isUnavailable reports whether an error is a temporary refusal with status 503 that had no effect.
func isUnavailable(e nsq.ErrorInfo) bool {
	return e.Status == http.StatusServiceUnavailable && e.Retry && !e.Unknown
}
