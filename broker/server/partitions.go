package server

import (
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
)

// partitionCount returns the "partitions" query parameter, or 0 if it is absent.
func partitionCount(values url.Values) (int, error) {
	if !values.Has("partitions") {
		return 0, nil
	}
	n, err := strconv.Atoi(values.Get("partitions"))
	if err != nil || n < 1 || n > state.MaxTopicPartitions {
		return 0, &httpError{http.StatusBadRequest, "INVALID_PARTITIONS", fmt.Sprintf("partitions must be a number from 1 to %d", state.MaxTopicPartitions)}
	}
	return n, nil
}

// partitionParam returns the "partition" query parameter, or nil if it is absent.
func partitionParam(values url.Values) (*int, error) {
	if !values.Has("partition") {
		return nil, nil
	}
	n, err := strconv.Atoi(values.Get("partition"))
	if err != nil || n < 0 {
		return nil, &httpError{http.StatusBadRequest, "INVALID_ARG_PARTITION", "partition must be the number of one of the topic's partitions; the first is 0"}
	}
	return &n, nil
}

// extensionOf returns the key, the headers and the idempotency key of a publish request, or
// nil if it has none. The core checks their limits.
func extensionOf(r *http.Request, values url.Values) (*nsq.Extension, error) {
	var x nsq.Extension
	switch keys := values["key"]; {
	case len(keys) > 1:
		return nil, &httpError{http.StatusBadRequest, "INVALID_KEY", "the key parameter is given more than once; all messages of a request have the same key"}
	case len(keys) == 1:
		x.Key = append([]byte{}, keys[0]...)
	}
	for _, text := range values["header"] {
		name, value, ok := strings.Cut(text, ":")
		if !ok {
			return nil, &httpError{http.StatusBadRequest, "INVALID_HEADER", fmt.Sprintf("header %.64q has no colon; write header=NAME:VALUE", text)}
		}
		x.Headers = append(x.Headers, nsq.Header{Name: []byte(name), Value: []byte(value)})
	}
	for _, ttl := range values["ttl"] {
		x.Headers = append(x.Headers, nsq.Header{Name: []byte(nsq.TTLHeader), Value: []byte(ttl)})
	}
	switch keys := r.Header["Idempotency-Key"]; {
	case len(keys) > 1 || len(keys) == 1 && keys[0] == "":
		return nil, &httpError{http.StatusBadRequest, "INVALID_IDEMPOTENCY_KEY", "send one Idempotency-Key header that is not empty"}
	case len(keys) == 1:
		x.IdempotencyKey = keys[0]
	}
	if x.IsZero() {
		return nil, nil
	}
	return &x, nil
}

// receiptJSON is the response to POST /pub and POST /mpub with format=json.
type receiptJSON struct {
	ID        string   `json:"id,omitempty"` // of the first message; absent if the request had none
	IDs       []string `json:"ids,omitzero"` // only for /mpub
	Partition int      `json:"partition"`
	Offset    uint64   `json:"offset"`
	Duplicate bool     `json:"duplicate"` // the other fields describe the earlier publish with the same idempotency key
}

func describeReceipt(r step.Receipt, several bool) receiptJSON {
	out := receiptJSON{Partition: r.Partition, Offset: r.Offset, Duplicate: r.Duplicate}
	if r.Count > 0 {
		out.ID = r.ID(0).String()
	}
	if several {
		out.IDs = make([]string, 0, r.Count)
		for i := range r.Count {
			out.IDs = append(out.IDs, r.ID(i).String())
		}
	}
	return out
}

// describeKey returns a message's key for a JSON response, or nil if it has none.
func describeKey(key []byte) *string {
	if key == nil {
		return nil
	}
	text := string(key)
	return &text
}

// describeHeaders returns a message's headers for a JSON response, or nil if it has none.
func describeHeaders(list []nsq.Header) map[string]string {
	if len(list) == 0 {
		return nil
	}
	out := make(map[string]string, len(list))
	for _, h := range list {
		out[string(h.Name)] = string(h.Value)
	}
	return out
}
