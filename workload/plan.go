package workload

// ProducerPlan is the part of a plan that describes one producer. Times are in nanoseconds,
// and Permille fields are rates per thousand.
type ProducerPlan struct {
	Name     string `json:"name"`     // of the form producer-<n>
	Interval int64  `json:"interval"` // time between new messages, ≥ 1, independent of responses (open loop)
	Pending  int    `json:"pending"`  // maximum unresolved publishes, ≥ 1; 1 keeps strict order
	MinSize  int    `json:"min_size"` // minimum payload size in bytes, from 0 to MaxSize
	MaxSize  int    `json:"max_size"` // maximum payload size in bytes; see MaxPayload
	Seed     uint64 `json:"seed"`     // combined with the message id, seeds every random choice
	// DeferPermille is how many messages per thousand are deferred. Each gets a random
	// delay from DeferMin to DeferMax, in whole milliseconds.
	DeferPermille int64 `json:"defer_permille,omitempty"`
	DeferMin      int64 `json:"defer_min,omitempty"` // shortest delay of a deferred message
	DeferMax      int64 `json:"defer_max,omitempty"` // longest delay of a deferred message
	// DeferTogether, if set, rounds each deferred message's due time up to a multiple of
	// this duration, so that many become due at once.
	DeferTogether int64 `json:"defer_together,omitempty"`
	// FarPermille is how many messages per thousand are deferred beyond the end of the run.
	FarPermille int64 `json:"far_permille,omitempty"`
	// BatchPermille is the chance, in permille, that a batch is sent at each BatchMax-th
	// message. A batch has 2 to BatchMax messages and is never deferred.
	BatchPermille int64 `json:"batch_permille,omitempty"`
	BatchMax      int64 `json:"batch_max,omitempty"` // most messages in a batch
	// EdgePermille is how many payloads per thousand have an edge-case size: 0 bytes, 1
	// byte, or the largest that the target accepts.
	EdgePermille int64 `json:"edge_permille,omitempty"`
	// FillSize, if set, is the size in bytes of a body that exactly fills a file of the target. One
	// message in 64 has that size, or a byte more or less.
	FillSize int `json:"fill_size,omitempty"`
	// FillWithID says that the target stores a message's id beside its body, so that the body which
	// fills a file is shorter by the id.
	FillWithID bool `json:"fill_with_id,omitempty"`
	// Largest is the target's size limit for a message and for a batch, in bytes; 0 means
	// NSQ's defaults. If it is set, some batches are exactly this large.
	Largest int64 `json:"largest,omitempty"`
	// AsidePermille is how many publishes per thousand are followed by a publish to another
	// topic that has no consumers.
	AsidePermille int64 `json:"aside_permille,omitempty"`
	// Mute disables heartbeats on the producer's connections.
	Mute bool `json:"mute,omitempty"`
	// MistakePermille is how many publishes per thousand are immediately followed, on the
	// same connection, by an invalid publish that the target must reject.
	MistakePermille int64 `json:"mistake_permille,omitempty"`
	// Only, if set, lists the message numbers that the producer sends, as ascending ranges.
	// Those messages keep their usual send times. It is nil for all messages; an empty list
	// means only the end-of-run marker.
	Only Ranges `json:"only,omitzero"`
	// OnRequest makes the producer ignore Interval, and start new messages only when the harness
	// gives it credit (see EvCredit). Retries and the messages of the drain need no credit.
	OnRequest bool `json:"on_request,omitempty"`
}

// ConsumerPlan is the part of a plan that describes one consumer. Times are in nanoseconds,
// and Permille fields are rates per thousand deliveries.
type ConsumerPlan struct {
	Name    string `json:"name"` // of the form consumer-<channel>-<n>
	Channel string `json:"channel"`
	// Late is how long after the producers the consumer starts. If 0, it starts before
	// them.
	Late int64 `json:"late,omitempty"`
	// InFlight is the maximum number of unanswered deliveries (NSQ's RDY count).
	InFlight int `json:"in_flight"`
	// RequeuePermille is how many deliveries per thousand are requeued.
	RequeuePermille int64 `json:"requeue_permille"`
	// RequeueDelay is the redelivery delay of a requeue, ≥ 0. It is rounded down to whole
	// milliseconds.
	RequeueDelay int64 `json:"requeue_delay"`
	// ForgetPermille is how many deliveries per thousand are never answered.
	ForgetPermille int64 `json:"forget_permille,omitempty"`
	// ForgetsTwice makes the consumer ignore a forgotten message once more when it comes back.
	ForgetsTwice bool `json:"forgets_twice,omitempty"`
	// Again is how many deliveries of the same message may be requeued or left to time out.
	// If it is 0, only the first delivery may.
	Again int `json:"again,omitempty"`
	// Seed seeds every random choice, combined with the message id where there is one.
	Seed uint64 `json:"seed"`

	// HangUpPermille is how many deliveries per thousand make the consumer close its
	// connection instead of answering.
	HangUpPermille int64 `json:"hang_up_permille,omitempty"`
	// WorkPermille is how many deliveries per thousand are finished only after a random
	// delay.
	WorkPermille int64 `json:"work_permille,omitempty"`
	// WorkMax is the longest delay of a delivery selected by WorkPermille.
	WorkMax int64 `json:"work_max,omitempty"`
	// TouchPermille is how many deliveries per thousand are held for longer than the
	// message timeout and kept alive with TOUCH. Only one is held at a time.
	TouchPermille int64 `json:"touch_permille,omitempty"`
	// LatePermille is how many deliveries per thousand are answered around the time that
	// they time out, or later. Half are finished and half are requeued.
	LatePermille int64 `json:"late_permille,omitempty"`

	// ReadyEvery is the longest time between random changes of the RDY count, which ranges
	// from 0 to InFlight. If 0, the count is constant.
	ReadyEvery int64 `json:"ready_every,omitempty"`
	// BreakEvery is the time between breaks, or 0 for no breaks. During a break the
	// consumer sends RDY 0, or unsubscribes but keeps reading.
	BreakEvery int64 `json:"break_every,omitempty"`
	// BreakFor is the maximum duration of a break in which the consumer accepts no
	// deliveries.
	BreakFor int64 `json:"break_for,omitempty"`
	// DeafEvery is the time between pauses in which the consumer does not read from the
	// target, or 0 for no pauses.
	DeafEvery int64 `json:"deaf_every,omitempty"`
	// DeafFor is the maximum duration of a pause in reading.
	DeafFor int64 `json:"deaf_for,omitempty"`
	// Reconnect is the delay before the consumer reconnects. If 0, the client's default
	// applies.
	Reconnect int64 `json:"reconnect,omitempty"`
}
