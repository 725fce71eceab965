package brokerapi

// BatchMessage is one element of the list that POST /publish takes.
type BatchMessage struct {
	Body           string            `json:"body,omitempty"`            // the message as text; give this or body_base64
	BodyBase64     []byte            `json:"body_base64,omitempty"`     // the message in base64
	Key            *string           `json:"key,omitempty"`             // messages with the same key go to the same partition
	Partition      *int              `json:"partition,omitempty"`       // overrides the key's partition
	IdempotencyKey string            `json:"idempotency_key,omitempty"` // a message that repeats a recent one is not stored again
	Headers        map[string]string `json:"headers,omitempty"`
	Delay          string            `json:"delay,omitempty"` // a duration such as 90s or 30d
	TTL            string            `json:"ttl,omitempty"`   // a duration after which the message expires
}

// Answer is one element of the list that POST /channel/answer takes.
type Answer struct {
	Receipt string `json:"receipt"`          // from the pulled message
	Action  string `json:"action"`           // finish, retry, postpone, reject or extend
	Delay   string `json:"delay,omitempty"`  // a duration; required for postpone, and optional for retry
	Reason  string `json:"reason,omitempty"` // only for reject; up to 1,024 bytes
}

// BatchResults is the response to POST /publish and POST /channel/answer.
type BatchResults struct {
	Code    string        `json:"message,omitempty"` // BATCH_INCOMPLETE if an item has failed
	Detail  string        `json:"detail,omitempty"`
	Results []BatchResult `json:"results"` // in the order of the request
}

// BatchResult is the result of one item. A stored message has the fields of a receipt, and an
// accepted answer has none.
type BatchResult struct {
	*Receipt
	Error *Error `json:"error,omitempty"` // absent if the item has succeeded
}

// Pulled is the response to POST /channel/pull.
type Pulled struct {
	Messages []PulledMessage `json:"messages"` // an empty list does not prove that the channel is empty
}

// PulledMessage is a message that is leased to the caller.
type PulledMessage struct {
	ID         string            `json:"id"`
	Receipt    string            `json:"receipt"`   // identifies this delivery in an answer
	Attempts   uint16            `json:"attempts"`  // 1 for the first delivery
	Timestamp  int64             `json:"timestamp"` // of the publish, in ns since the Unix epoch
	Key        *string           `json:"key,omitempty"`
	Headers    map[string]string `json:"headers,omitempty"`
	Body       string            `json:"body,omitempty"`        // present if the body is valid UTF-8
	BodyBase64 []byte            `json:"body_base64,omitempty"` // present otherwise
	Partition  int               `json:"partition"`             // -1 if it is so new that the node does not know its number
	Offset     uint64            `json:"offset"`
	TTL        string            `json:"ttl,omitempty"` // the message's own time to live
}
