package nsq

// Limits holds the limits and defaults of a Session. Sizes are in bytes, and fields ending
// in MS are in milliseconds. Every size and time must be set; DefaultLimits returns NSQ's
// values.
type Limits struct {
	MaxMessageSize int64 // maximum size of one message body
	MaxBodySize    int64 // maximum body size of IDENTIFY, AUTH or MPUB
	MaxReady       int64 // maximum RDY count
	MaxDeferMS     int64 // maximum DPUB delay; longer delays are rejected
	MaxRequeueMS   int64 // maximum REQ delay; longer delays are clamped

	MaxChannelConsumers int // maximum number of consumers of one channel on one node; 0 means no limit

	MsgTimeoutMS    int64 // default message timeout (lease)
	MaxMsgTimeoutMS int64 // longest lease that a client may request or reach with TOUCH

	HeartbeatMS    int64 // default heartbeat interval
	MaxHeartbeatMS int64

	OutputBufferSize         int64 // default, for clients that do not set it in IDENTIFY
	MaxOutputBufferSize      int64
	OutputBufferTimeoutMS    int64 // default, for clients that do not set it in IDENTIFY
	MinOutputBufferTimeoutMS int64 // 0 selects the default
	MaxOutputBufferTimeoutMS int64

	Version string // server version reported in the IDENTIFY response

	// The layers that a client may add with IDENTIFY. The caller of Session must implement
	// those that it turns on; see Session.TakeUpgrade.
	TLS, Snappy, Deflate bool
	MaxDeflateLevel      int64 // 1 to 9; 0 means 6
	TLSRequired          bool  // a client without TLS may send only IDENTIFY
}

// Minimum values of IDENTIFY fields. They are constants in NSQ too.
const (
	minHeartbeatMS           = 1000
	minMsgTimeoutMS          = 1000
	minOutputBufferSize      = 64
	minOutputBufferTimeoutMS = 25
)

// DefaultLimits returns NSQ's defaults, without a Version, TLS or compression.
func DefaultLimits() Limits {
	return Limits{
		MaxMessageSize:           1 << 20,
		MaxBodySize:              5 << 20,
		MaxReady:                 2500,
		MaxDeferMS:               60 * 60 * 1000,
		MaxRequeueMS:             60 * 60 * 1000,
		MsgTimeoutMS:             60 * 1000,
		MaxMsgTimeoutMS:          15 * 60 * 1000,
		HeartbeatMS:              30 * 1000,
		MaxHeartbeatMS:           60 * 1000,
		OutputBufferSize:         16 << 10,
		MaxOutputBufferSize:      64 << 10,
		OutputBufferTimeoutMS:    250,
		MaxOutputBufferTimeoutMS: 30 * 1000,
	}
}
