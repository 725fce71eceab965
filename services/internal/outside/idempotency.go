package outside

import (
	"crypto/sha256"
	"encoding/json"
	"maps"
	"mime"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"pestle/services"
)

// This file says what an idempotency key promises.

// keyName matches the names of the headers, parameters and JSON fields that hold an idempotency key.
var keyName = regexp.MustCompile(`(?i)idempoten(cy|ce|t)[-_]?(key|token|id)$|^(paypal-request-id|repeatability-request-id|client(request)?token|messagededuplicationid)$`)

const (
	deduplicationLife = 5 * time.Minute // as with SQS
	keyLife           = 24 * time.Hour  // as with Stripe
)

var reusedKeyResponse = services.OutsideResponse{
	Status: http.StatusBadRequest,
	Body:   `{"error":{"type":"idempotency_error","message":"This idempotency key was first used with other parameters."}}`,
}

// keyTerms are the conditions on which a later call with the same key is a repeat.
type keyTerms struct {
	life       time.Duration     // counted from the first call
	parameters [sha256.Size]byte // their digest, or zero if they may differ
}

// termsOf returns the terms of the key that a call has under a name.
func termsOf(name, parameters string) keyTerms {
	switch strings.ToLower(name) {
	case "messagededuplicationid":
		return keyTerms{life: deduplicationLife}
	case "paypal-request-id", "repeatability-request-id":
		return keyTerms{life: keyLife}
	}
	return keyTerms{life: keyLife, parameters: sha256.Sum256([]byte(parameters))}
}

// keyIn returns the first idempotency key in some sets of fields, and its name. Both are "" if there is none.
func keyIn(sets ...map[string][]string) (name, key string) {
	for _, fields := range sets {
		for _, name := range slices.Sorted(maps.Keys(fields)) {
			if keyName.MatchString(name) && fields[name][0] != "" {
				return name, fields[name][0]
			}
		}
	}
	return "", ""
}

// parametersOf returns a request's query and body, without what may differ when a client encodes them
// again: the order of fields, the spaces in JSON, and the boundary between parts.
func parametersOf(r *http.Request, body string) string {
	kind, options, _ := mime.ParseMediaType(r.Header.Get("Content-Type")) // any other body is compared as it is
	switch {
	case json.Valid([]byte(body)):
		body = sortedJSON(body)
	case options["boundary"] != "":
		body = strings.ReplaceAll(body, options["boundary"], "")
	case kind == "application/x-www-form-urlencoded":
		if fields, err := url.ParseQuery(body); err == nil {
			body = fields.Encode()
		}
	}
	return r.URL.Query().Encode() + " " + body
}

// sortedJSON returns a valid document with sorted fields and without spaces.
func sortedJSON(document string) string {
	decoder := json.NewDecoder(strings.NewReader(document))
	decoder.UseNumber()
	var value any
	_ = decoder.Decode(&value)       // it is valid
	sorted, _ := json.Marshal(value) // and so is what came from it
	return string(sorted)
}
