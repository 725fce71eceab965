package nsq

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"pestle/internal/nsqframe"
)

// ClientConfig holds the settings that a client sends in IDENTIFY.
type ClientConfig struct {
	ClientID, Hostname, UserAgent string

	HeartbeatMS  int64 // heartbeat interval; 0 uses the server's default; -1 disables heartbeats, and the server then refuses SUB
	MsgTimeoutMS int64 // message timeout (lease); 0 uses the server's default

	Extended   bool  // ask for the keys and headers of messages
	SampleRate int64 // percentage of the messages to receive, from 1 to 99; 0 for all

	Capabilities     Capabilities // the additions to NSQ's protocol to ask for
	MaxInFlightBytes int64        // credit in bytes; 0 for no limit
	Watch            bool         // ask for copies in place of a subscription; check Negotiated.Watch before SUB

	// The layers to ask for. If NoticeIdentified confirms one, the caller adds it before it calls
	// Next again; see TakeInput. Until then, the caller must queue no command.
	TLS, Snappy, Deflate bool

	// For these, 0 selects go-nsq's default.
	DeflateLevel, OutputBufferSize, OutputBufferTimeoutMS int64

	MaxMessageSize int // largest body that the client accepts, in bytes; 0 means 5 MiB

	// Trusting turns off the checks of the RDY count and the attempt count. The former remembers
	// every answered message for the life of the connection.
	Trusting bool
}

// NoticeKind is the type of a Notice. It determines which fields are set.
type NoticeKind uint8

// The kinds of Notice, each with the fields that it sets.
const (
	NoticeIdentified    NoticeKind = iota + 1 // IDENTIFY succeeded; sets Negotiated
	NoticeSubscribed                          // SUB succeeded
	NoticePublished                           // a publish succeeded; sets Ticket and, with CapReceipts, Receipt
	NoticeRefused                             // fatal error frame; sets Code, Text and Ticket (0 if not for a publish)
	NoticeDelivered                           // a message arrived; sets ID, Timestamp, Attempts, Body, Held and Overrun
	NoticeCloseWait                           // the server acknowledged CLS
	NoticeFailed                              // a FIN, REQ, TOUCH, REJECT, POSTPONE or PULL failed; sets Code and Text
	NoticeBroken                              // the server violated the protocol; sets Text; always the last notice
	NoticeUpgraded                            // the server confirmed TLS or compression from inside the new layer
	NoticeAuthenticated                       // AUTH succeeded
	NoticeUnpublished                         // with CapReceipts, a publish failed and the connection stays open; sets Code, Text and Ticket
	NoticePullEnded                           // a PULL has ended; sets Count
	NoticePong                                // the server responded to PING
)

// Notice is a response, error or message that a Client received. It shares no memory with
// the Client.
type Notice struct {
	Kind   NoticeKind
	Ticket uint64
	Code   Code
	Text   string

	Negotiated Negotiated
	Receipt    Receipt
	Count      int64 // the number of messages that a PULL delivered

	ID        MessageID
	Timestamp int64 // ns since the Unix epoch
	Attempts  uint16
	Body      []byte
	Extension *Extension // key and headers; nil unless the server has confirmed ClientConfig.Extended
	Held      int        // how many messages are certainly in flight to this client, including this one
	Overrun   bool       // Held exceeds the highest RDY count sent, or the message came after CLOSE_WAIT
	Origin    Origin     // zero unless the server has confirmed CapOrigin
}

// Failure parses the error frame of a NoticeRefused, NoticeFailed or NoticeUnpublished.
func (n *Notice) Failure() Failure { return ParseFailure(string(n.Code) + " " + n.Text) }

// Limits of a received frame, in bytes.
const (
	defaultMaxMessage = 5 << 20  // the largest block under NSQ's default limits
	frameOverhead     = 64 << 10 // room for the frame's own fields, the key and the headers
)

// Client is the client side of one connection. Its methods queue bytes for TakeOutput, and
// Next returns the server's responses as notices. It does not validate the commands it
// sends, but it validates everything it receives. After a protocol violation it reports
// NoticeBroken and ignores further input.
//
// Servers respond in order, so a fatal error frame refers to the oldest pending command.
// Publishes sent after that command get no response, and may or may not have been stored.
//
// Client also computes a lower bound on the messages in flight to it, to detect servers
// that exceed the RDY count. Only the server knows the exact number: FIN and REQ take time
// to arrive, and leases expire without notice to the client. Client therefore counts only
// unanswered messages received since the last heartbeat, and only if leases last at least
// one heartbeat interval. It does not count a redelivery of a message that it has already
// answered: if the lease expired before that answer arrived, the server applies the answer
// to the redelivery.
type Client struct {
	cfg        ClientConfig
	in         inbox
	out        []byte
	lastOutput int // size of the previous output, with which the next buffer starts
	pending    []expectation
	ticket     uint64 // ID of the most recent publish, used to match its response
	ready      bool   // SUB succeeded, so messages may arrive
	closed     bool   // CLOSE_WAIT was received, so no more messages may arrive

	allowed     int64                  // highest RDY count sent, since a lower one may not have arrived yet; or the sum of all pulls
	held        map[MessageID]struct{} // messages received since the last heartbeat and never finished or requeued
	answeredIDs map[MessageID]struct{} // messages finished or requeued on this connection
	counting    bool                   // in-flight messages can be counted, because the message timeout is at least one heartbeat interval

	extended bool // message frames have a key and headers
	origins  bool // the server has confirmed CapOrigin
	receipts bool // the server has confirmed CapReceipts
	ended    bool // a fatal error frame arrived, so any further frame is a violation
	broken   bool
}

// expectation is a sent command that is waiting for its response.
type expectation struct {
	kind   NoticeKind // kind of notice to return on success
	ticket uint64
}

// identify is the body of IDENTIFY, with the same fields in the same order as go-nsq.
type identify struct {
	ClientID            string `json:"client_id"`
	Deflate             bool   `json:"deflate"`
	DeflateLevel        int64  `json:"deflate_level"`
	FeatureNegotiation  bool   `json:"feature_negotiation"`
	HeartbeatInterval   int64  `json:"heartbeat_interval"`
	Hostname            string `json:"hostname"`
	LongID              string `json:"long_id"`
	MsgTimeout          int64  `json:"msg_timeout"`
	OutputBufferSize    int64  `json:"output_buffer_size"`
	OutputBufferTimeout int64  `json:"output_buffer_timeout"`
	SampleRate          int64  `json:"sample_rate"`
	ShortID             string `json:"short_id"`
	Snappy              bool   `json:"snappy"`
	TLS                 bool   `json:"tls_v1"`
	UserAgent           string `json:"user_agent"`

	// go-nsq does not have these.
	ExtendSupport    bool         `json:"extend_support,omitempty"`
	Capabilities     Capabilities `json:"capabilities,omitempty"`
	MaxInFlightBytes int64        `json:"max_in_flight_bytes,omitempty"`
	Watch            bool         `json:"watch,omitempty"`
}

// NewClient returns a Client for a new connection, with Magic and IDENTIFY already queued
// for sending.
func NewClient(cfg ClientConfig) *Client {
	body, err := json.Marshal(identify{
		ClientID:           cfg.ClientID,
		ShortID:            cfg.ClientID,
		Hostname:           cfg.Hostname,
		LongID:             cfg.Hostname,
		UserAgent:          cfg.UserAgent,
		FeatureNegotiation: true,
		HeartbeatInterval:  cfg.HeartbeatMS,
		MsgTimeout:         cfg.MsgTimeoutMS,
		ExtendSupport:      cfg.Extended,
		SampleRate:         cfg.SampleRate,
		Capabilities:       cfg.Capabilities,
		MaxInFlightBytes:   cfg.MaxInFlightBytes,
		Watch:              cfg.Watch,
		TLS:                cfg.TLS,
		Snappy:             cfg.Snappy,
		Deflate:            cfg.Deflate,

		DeflateLevel:        cmp.Or(cfg.DeflateLevel, defaultDeflateLevel),
		OutputBufferSize:    cmp.Or(cfg.OutputBufferSize, 16<<10),
		OutputBufferTimeout: cmp.Or(cfg.OutputBufferTimeoutMS, 250),
	})
	if err != nil {
		panic(fmt.Sprintf("nsq: encode IDENTIFY: %v", err)) // cannot happen: the struct holds only numbers, strings and bools
	}
	c := &Client{
		in:          inbox{kept: clientCapacity},
		cfg:         cfg,
		out:         []byte(Magic),
		held:        make(map[MessageID]struct{}),
		answeredIDs: make(map[MessageID]struct{}),
		counting:    !cfg.Trusting && cfg.HeartbeatMS > 0 && cfg.MsgTimeoutMS >= cfg.HeartbeatMS,
	}
	c.line("IDENTIFY")
	c.block(body)
	c.expect(NoticeIdentified, 0)
	return c
}

// Authenticate sends AUTH. Success is reported as NoticeAuthenticated.
func (c *Client) Authenticate(secret string) {
	c.line("AUTH")
	c.block([]byte(secret))
	c.expect(NoticeAuthenticated, 0)
}

// Ping sends PING. The response is NoticePong.
func (c *Client) Ping() {
	c.line("PING")
	c.expect(NoticePong, 0)
}

// Nop sends NOP, which only shows that the client is alive.
func (c *Client) Nop() { c.line("NOP") }

// Subscribe sends SUB for a channel. Success is reported as NoticeSubscribed.
func (c *Client) Subscribe(topic, channel string) {
	c.line("SUB", topic, channel)
	c.expect(NoticeSubscribed, 0)
}

// Ready sends RDY, which sets how many messages may be in flight to this client.
func (c *Client) Ready(count int64) {
	c.allowed = max(c.allowed, count)
	c.line("RDY", decimal(count))
}

// Pull sends PULL, which asks for up to count messages, once. It ends with NoticePullEnded or
// NoticeFailed. A count of 0 ends the current pull early.
func (c *Client) Pull(count, waitMS int64) {
	c.allowed += count
	c.line("PULL", decimal(count), decimal(waitMS))
}

// Publish sends one message. It returns an ID that reappears in the NoticePublished or
// NoticeRefused for this publish.
func (c *Client) Publish(topic string, body []byte) (ticket uint64) {
	c.line("PUB", topic)
	c.block(body)
	return c.expectPublished()
}

// PublishExtended sends PUB_EXT, which publishes a message with a key, headers or an
// idempotency key. It returns the ID that identifies the response.
func (c *Client) PublishExtended(topic string, x *Extension, body []byte) (ticket uint64) {
	c.line("PUB_EXT", topic)
	return c.extendedBlock(x, body)
}

// PublishToPartition is like PublishExtended, but chooses the partition.
func (c *Client) PublishToPartition(topic string, partition int, x *Extension, body []byte) (ticket uint64) {
	c.line("PUB_EXT", topic, strconv.Itoa(partition))
	return c.extendedBlock(x, body)
}

func (c *Client) extendedBlock(x *Extension, body []byte) (ticket uint64) {
	object := x.AppendJSON(nil)
	c.int32(2 + len(object) + len(body))
	c.out = append(append(binary.BigEndian.AppendUint16(c.out, uint16(len(object))), object...), body...)
	return c.expectPublished()
}

// DeferredPublish sends a message that must not be delivered for delayMS milliseconds.
func (c *Client) DeferredPublish(topic string, delayMS int64, body []byte) (ticket uint64) {
	c.line("DPUB", topic, decimal(delayMS))
	c.block(body)
	return c.expectPublished()
}

// MultiPublish sends a batch of messages that the server stores atomically.
func (c *Client) MultiPublish(topic string, bodies [][]byte) (ticket uint64) {
	c.line("MPUB", topic)
	size := 4
	for _, body := range bodies {
		size += 4 + len(body)
	}
	c.int32(size)
	c.int32(len(bodies))
	for _, body := range bodies {
		c.block(body)
	}
	return c.expectPublished()
}

// Finish sends FIN, which marks a delivered message as processed.
func (c *Client) Finish(id MessageID) {
	c.markAnswered(id)
	c.line("FIN", id.String())
}

// Requeue sends REQ, which asks the server to redeliver a message after delayMS.
func (c *Client) Requeue(id MessageID, delayMS int64) {
	c.markAnswered(id)
	c.line("REQ", id.String(), decimal(delayMS))
}

// Reject sends REJECT, which makes a message a dead letter. The reason is at most MaxReason
// bytes of UTF-8.
func (c *Client) Reject(id MessageID, reason string) {
	c.markAnswered(id)
	c.line("REJECT", id.String())
	c.block([]byte(reason))
}

// Postpone sends POSTPONE, which is like Requeue but counts no failure.
func (c *Client) Postpone(id MessageID, delayMS int64) {
	c.markAnswered(id)
	c.line("POSTPONE", id.String(), decimal(delayMS))
}

func (c *Client) markAnswered(id MessageID) {
	delete(c.held, id)
	if c.counting {
		c.answeredIDs[id] = struct{}{}
	}
}

// Touch sends TOUCH, which extends the lease of a delivered message.
func (c *Client) Touch(id MessageID) { c.line("TOUCH", id.String()) }

// StartClose sends CLS, which asks the server to stop delivering. Success is reported as
// NoticeCloseWait.
func (c *Client) StartClose() {
	c.line("CLS")
	c.expect(NoticeCloseWait, 0)
}

// TakeOutput returns the bytes to send, or nil if there are none. The caller owns the
// slice.
func (c *Client) TakeOutput() []byte {
	out := c.out
	if len(out) > 0 {
		c.lastOutput = len(out)
	}
	c.out = nil
	return out
}

// UseOutput makes the client collect its output in buffer, up to the next TakeOutput. A caller that
// passes what it took before saves an allocation for each write.
func (c *Client) UseOutput(buffer []byte) { c.out = append(buffer[:0], c.out...) }

// Unsent returns the number of bytes that wait for TakeOutput.
func (c *Client) Unsent() int { return len(c.out) }

// TakeInput removes and returns the received bytes that Next has not parsed. After a response
// that announces a layer, they belong to that layer.
func (c *Client) TakeInput() []byte {
	rest := c.in.bytes()
	c.in = inbox{kept: clientCapacity}
	return rest
}

// Feed buffers a copy of the received bytes p. Next parses them.
func (c *Client) Feed(p []byte) {
	if !c.broken {
		c.in.add(p)
	}
}

// Next returns the next notice, or false if more input is needed. It responds to heartbeats
// automatically.
func (c *Client) Next() (Notice, bool) {
	for !c.broken {
		frame, err := nsqframe.Peek(c.in.bytes(), cmp.Or(c.cfg.MaxMessageSize, defaultMaxMessage)+frameOverhead)
		if err != nil {
			return c.markBroken(err.Error()), true
		}
		if !frame.Complete() {
			return Notice{}, false
		}
		c.in.take(frame.Size)
		notice := c.read(frame)
		if notice.Kind != 0 {
			return notice, true
		}
	}
	return Notice{}, false
}

// read converts a frame to a notice. For a heartbeat it returns the zero Notice.
func (c *Client) read(f nsqframe.Frame) Notice {
	if c.ended {
		return c.markBroken("received a frame after a fatal error")
	}
	switch FrameType(f.Type) {
	case FrameResponse:
		return c.readResponse(f.Data)
	case FrameError:
		return c.readError(string(f.Data))
	case FrameMessage:
		return c.readMessage(f)
	}
	return c.markBroken(fmt.Sprintf("frame type %d is unknown", f.Type))
}

func (c *Client) readResponse(body []byte) Notice {
	if string(body) == heartbeat {
		clear(c.held)
		c.Nop()
		return Notice{}
	}
	if n, ok := ParsePullEnd(body); ok && c.cfg.Capabilities.Has(CapPull) {
		return Notice{Kind: NoticePullEnded, Count: n}
	}
	if len(c.pending) == 0 {
		return c.markBroken(fmt.Sprintf("received response %.64q while no command was pending", body))
	}
	notice, want := Notice{Kind: c.pending[0].kind, Ticket: c.pending[0].ticket}, OK
	c.pending = c.pending[1:]
	switch notice.Kind {
	case NoticeIdentified:
		return c.readNegotiated(string(body))
	case NoticeAuthenticated:
		return notice
	case NoticePublished:
		if c.receipts {
			return c.readReceipt(notice.Ticket, body)
		}
	case NoticeSubscribed:
		c.ready = true
	case NoticeCloseWait:
		want, c.closed = CloseWait, true
	case NoticePong:
		want = Pong
	}
	if string(body) != want {
		return c.markBroken(fmt.Sprintf("received response %.64q instead of %s", body, want))
	}
	return notice
}

func (c *Client) readReceipt(ticket uint64, body []byte) Notice {
	receipt, err := ParseReceipt(body)
	if err != nil {
		return c.markBroken(fmt.Sprintf("received response %.64q instead of a receipt: %v", body, err))
	}
	return Notice{Kind: NoticePublished, Ticket: ticket, Receipt: receipt}
}

func (c *Client) readNegotiated(body string) Notice {
	notice := Notice{Kind: NoticeIdentified}
	if err := json.Unmarshal([]byte(body), &notice.Negotiated); err != nil {
		return c.markBroken(fmt.Sprintf("response %.64q to IDENTIFY is not the expected JSON: %s", body, explain(err)))
	}
	if notice.Negotiated.MaxReady <= 0 {
		return c.markBroken(fmt.Sprintf("the IDENTIFY response has an invalid maximum RDY count of %d", notice.Negotiated.MaxReady))
	}
	n := notice.Negotiated
	if n.TLS && !c.cfg.TLS || n.Deflate && !c.cfg.Deflate || n.Snappy && !c.cfg.Snappy {
		return c.markBroken("the IDENTIFY response enables TLS or compression, which the client did not request")
	}
	if n.TLS {
		c.expect(NoticeUpgraded, 0)
	}
	if n.Deflate || n.Snappy {
		c.expect(NoticeUpgraded, 0)
	}
	c.extended, c.receipts, c.origins = n.Extended, n.Capabilities.Has(CapReceipts), n.Capabilities.Has(CapOrigin)
	return notice
}

func (c *Client) readError(body string) Notice {
	code, text, _ := strings.Cut(body, " ")
	notice := Notice{Kind: NoticeFailed, Code: Code(code), Text: text}
	if !notice.Code.Fatal() {
		return notice
	}
	if c.receipts && notice.Code.Info().Closes == ClosesWithoutReceipts {
		if len(c.pending) == 0 || c.pending[0].kind != NoticePublished {
			return c.markBroken(fmt.Sprintf("received %.64q while no publish was pending", body))
		}
		notice.Kind, notice.Ticket, c.pending = NoticeUnpublished, c.pending[0].ticket, c.pending[1:]
		return notice
	}
	notice.Kind = NoticeRefused
	c.ended = true
	if len(c.pending) > 0 {
		notice.Ticket = c.pending[0].ticket
	}
	return notice
}

func (c *Client) readMessage(f nsqframe.Frame) Notice {
	if !c.ready {
		return c.markBroken("received a message before subscribing")
	}
	m, _ := f.Message()
	if len(m.Body) == 0 {
		return c.markBroken(fmt.Sprintf("message of %d bytes has no body after its %d-byte header", len(f.Data), messageHeader))
	}
	notice := Notice{Kind: NoticeDelivered, Timestamp: m.Timestamp, Attempts: m.Attempts, ID: m.ID, Body: bytes.Clone(m.Body)}
	if c.origins {
		if len(notice.Body) <= OriginSize {
			return c.markBroken(fmt.Sprintf("message %q has no body after its partition and offset", notice.ID))
		}
		notice.Origin, notice.Body = parseOrigin([OriginSize]byte(notice.Body)), notice.Body[OriginSize:]
	}
	if c.extended {
		var err error
		if notice.Extension, notice.Body, err = splitExtended(notice.Body); err != nil {
			return c.markBroken(fmt.Sprintf("message %q has an invalid key or headers: %v", notice.ID, err))
		}
	}
	if notice.Attempts == 0 && !c.cfg.Trusting {
		return c.markBroken(fmt.Sprintf("message %q has 0 attempts; the first delivery is 1", notice.ID))
	}
	if c.counting {
		if _, again := c.answeredIDs[notice.ID]; !again {
			c.held[notice.ID] = struct{}{}
		}
		notice.Held = len(c.held)
		notice.Overrun = c.closed || int64(notice.Held) > c.allowed
	}
	return notice
}

// markBroken makes the client ignore all further input, and returns a NoticeBroken with the
// reason.
func (c *Client) markBroken(reason string) Notice {
	c.broken = true
	c.in = inbox{}
	return Notice{Kind: NoticeBroken, Text: reason}
}

func (c *Client) expect(kind NoticeKind, ticket uint64) {
	c.pending = append(c.pending, expectation{kind, ticket})
}

func (c *Client) expectPublished() uint64 {
	c.ticket++
	c.expect(NoticePublished, c.ticket)
	return c.ticket
}

func (c *Client) line(words ...string) {
	if c.out == nil {
		c.out = make([]byte, 0, min(c.lastOutput, maxPresized))
	}
	for i, word := range words {
		if i > 0 {
			c.out = append(c.out, ' ')
		}
		c.out = append(c.out, word...)
	}
	c.out = append(c.out, '\n')
}

func (c *Client) block(body []byte) {
	c.int32(len(body))
	c.out = append(c.out, body...)
}

func (c *Client) int32(n int) { c.out = binary.BigEndian.AppendUint32(c.out, uint32(n)) }

func decimal(n int64) string { return strconv.FormatInt(n, 10) }
