package nsq

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
)

// Identity holds a client's names and its negotiated settings.
type Identity struct {
	ClientID, Hostname, UserAgent string

	HeartbeatMS           int64 // heartbeat interval; -1 disables heartbeats
	MsgTimeoutMS          int64
	OutputBufferSize      int64 // in bytes; -1 disables buffering
	OutputBufferTimeoutMS int64 // -1 disables the timeout

	Extended bool // the client receives the keys and headers of messages

	SampleRate                   int64  // percentage of the messages that the client receives; 0 means all
	TopologyRegion, TopologyZone string // only shown in the statistics

	DeclinedTLS bool // the client asked for TLS, and does not get it

	Capabilities     Capabilities
	MaxInFlightBytes int64 // another message may be sent only while fewer bytes are in flight; 0 for no limit
	Watch            bool  // SUB gets copies of the topic's messages, and joins no channel

	clusterTag   uint32
	negotiate    bool // respond to IDENTIFY with Negotiated as JSON instead of OK
	upgrade      Upgrade
	deflateLevel int64
}

// Negotiated is the response to an IDENTIFY that sets feature_negotiation. Times are in
// milliseconds.
type Negotiated struct {
	MaxReady            int64  `json:"max_rdy_count"`
	Version             string `json:"version"`
	MaxMsgTimeout       int64  `json:"max_msg_timeout"`
	MsgTimeout          int64  `json:"msg_timeout"`
	TLS                 bool   `json:"tls_v1"`
	Deflate             bool   `json:"deflate"`
	DeflateLevel        int64  `json:"deflate_level"`
	MaxDeflateLevel     int64  `json:"max_deflate_level"`
	Snappy              bool   `json:"snappy"`
	SampleRate          int64  `json:"sample_rate"`
	AuthRequired        bool   `json:"auth_required"`
	OutputBufferSize    int64  `json:"output_buffer_size"`
	OutputBufferTimeout int64  `json:"output_buffer_timeout"`
	TopologyRegion      string `json:"topology_region"`
	TopologyZone        string `json:"topology_zone"`
	Extended            bool   `json:"extend_support,omitempty"` // present only if the client asked for it

	Capabilities     Capabilities `json:"capabilities,omitempty"`
	MaxMessageSize   int64        `json:"max_msg_size,omitempty"` // in bytes; present only with Capabilities
	MaxInFlightBytes int64        `json:"max_in_flight_bytes,omitempty"`
	Watch            bool         `json:"watch,omitempty"`
	ClusterTag       uint32       `json:"cluster_tag,omitempty"` // equal on the nodes of one cluster that have met; present only with Watch
}

// HasUniqueTag reports whether all servers with this ClusterTag are nodes of one cluster. Release 0.10.0
// has odd tags, which clusters with equal --cluster lists share.
func (n Negotiated) HasUniqueTag() bool { return n.ClusterTag != 0 && n.ClusterTag%2 == 0 }

// identifyRequest holds the IDENTIFY fields that this server reads. Other fields are
// ignored.
type identifyRequest struct {
	ClientID            string `json:"client_id"`
	Hostname            string `json:"hostname"`
	UserAgent           string `json:"user_agent"`
	HeartbeatInterval   int64  `json:"heartbeat_interval"`
	OutputBufferSize    int64  `json:"output_buffer_size"`
	OutputBufferTimeout int64  `json:"output_buffer_timeout"`
	FeatureNegotiation  bool   `json:"feature_negotiation"`
	Deflate             bool   `json:"deflate"`
	DeflateLevel        int64  `json:"deflate_level"`
	TLS                 bool   `json:"tls_v1"`
	Snappy              bool   `json:"snappy"`
	SampleRate          int64  `json:"sample_rate"`
	MsgTimeout          int64  `json:"msg_timeout"`
	ExtendSupport       bool   `json:"extend_support"`
	TopologyRegion      string `json:"topology_region"`
	TopologyZone        string `json:"topology_zone"`

	Capabilities     Capabilities `json:"capabilities"`
	MaxInFlightBytes int64        `json:"max_in_flight_bytes"`
	Watch            bool         `json:"watch"`
}

// anonymous returns a client's identity before IDENTIFY: default settings, and the host
// part of remote as its name.
func anonymous(limits Limits, remote string) *Identity {
	host, _, _ := strings.CutLast(remote, ":")
	host = strings.Trim(host, "[]")
	return &Identity{
		ClientID:              host,
		Hostname:              host,
		HeartbeatMS:           limits.HeartbeatMS,
		MsgTimeoutMS:          limits.MsgTimeoutMS,
		OutputBufferSize:      limits.OutputBufferSize,
		OutputBufferTimeoutMS: limits.OutputBufferTimeoutMS,
	}
}

// parseIdentify parses the body of an IDENTIFY, and returns the number of bytes consumed. A
// second IDENTIFY before SUB replaces the settings of the first.
func (s *Session) parseIdentify(rest []byte) (Command, int, *refusal) {
	if s.state != StateInit {
		return Command{}, 0, wrongState("IDENTIFY")
	}
	body, n, refused := block("IDENTIFY", rest, CodeBadBody, s.limits.MaxBodySize)
	if n == 0 {
		return Command{}, 0, refused
	}
	var asked identifyRequest
	if err := json.Unmarshal(body, &asked); err != nil {
		return Command{}, 0, refuse(CodeBadBody, "IDENTIFY failed to decode JSON body: %s", explain(err))
	}
	identity, refused := asked.negotiate(s.limits, *s.identity)
	if refused == nil {
		refused = s.agreeOnCapabilities(identity, asked)
	}
	if refused == nil {
		refused = s.agreeOnWatch(identity, asked)
	}
	if refused == nil {
		refused = s.agreeOnUpgrade(identity, asked, n < len(rest))
	}
	return Command{Kind: CmdIdentify, Identity: identity}, n, refused
}

// explain describes a JSON decoding error without the Go type names that encoding/json
// includes.
func explain(err error) string {
	if mismatch, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return fmt.Sprintf("%s cannot be a JSON %s", cmp.Or(mismatch.Field, "the body"), mismatch.Value)
	}
	return err.Error()
}

// negotiate validates an IDENTIFY request and returns the resulting identity, with defaults
// filled in. An empty client ID or hostname keeps its previous value.
func (r identifyRequest) negotiate(limits Limits, was Identity) (*Identity, *refusal) {
	id := &Identity{ClientID: was.ClientID, Hostname: was.Hostname, UserAgent: r.UserAgent, Extended: r.ExtendSupport, negotiate: r.FeatureNegotiation}
	if r.ClientID != "" {
		id.ClientID = r.ClientID
	}
	if r.Hostname != "" {
		id.Hostname = r.Hostname
	}
	for _, field := range []struct {
		name                  string
		asked                 int64
		least, most, fallback int64
		off                   bool // the value -1 is allowed and disables the feature
		agreed                *int64
	}{
		{"heartbeat interval", r.HeartbeatInterval, minHeartbeatMS, limits.MaxHeartbeatMS, limits.HeartbeatMS, true, &id.HeartbeatMS},
		{"output buffer size", r.OutputBufferSize, minOutputBufferSize, limits.MaxOutputBufferSize, limits.OutputBufferSize, true, &id.OutputBufferSize},
		{"output buffer timeout", r.OutputBufferTimeout, cmp.Or(limits.MinOutputBufferTimeoutMS, minOutputBufferTimeoutMS), limits.MaxOutputBufferTimeoutMS, limits.OutputBufferTimeoutMS, true, &id.OutputBufferTimeoutMS},
		{"msg timeout", r.MsgTimeout, minMsgTimeoutMS, limits.MaxMsgTimeoutMS, limits.MsgTimeoutMS, false, &id.MsgTimeoutMS},
	} {
		switch {
		case field.asked == 0:
			*field.agreed = field.fallback
		case field.asked == -1 && field.off, field.asked >= field.least && field.asked <= field.most:
			*field.agreed = field.asked
		default:
			return nil, invalidField(field.name, field.asked)
		}
	}
	if r.SampleRate < 0 || r.SampleRate > 99 {
		return nil, invalidField("sample rate", r.SampleRate)
	}
	id.SampleRate, id.TopologyRegion, id.TopologyZone = r.SampleRate, r.TopologyRegion, r.TopologyZone
	if r.FeatureNegotiation && r.Deflate && r.Snappy {
		return nil, refuse(CodeIdentifyFailed, "cannot enable both deflate and snappy compression")
	}
	return id, nil
}

// invalidField returns the error for an out-of-range IDENTIFY field. The text must match
// nsqd's, because go-nsq's tests compare it exactly.
func invalidField(name string, asked int64) *refusal {
	return refuse(CodeBadBody, "IDENTIFY %s (%d) is invalid", name, asked)
}

// response returns the body of the IDENTIFY response.
func (id *Identity) response(limits Limits, authRequired bool) string {
	if !id.negotiate {
		return OK
	}
	agreed := Negotiated{
		MaxReady:            limits.MaxReady,
		Version:             limits.Version,
		MaxMsgTimeout:       limits.MaxMsgTimeoutMS,
		MsgTimeout:          id.MsgTimeoutMS,
		SampleRate:          id.SampleRate,
		TLS:                 id.upgrade.TLS,
		Snappy:              id.upgrade.Snappy,
		Deflate:             id.upgrade.DeflateLevel > 0,
		DeflateLevel:        id.deflateLevel,
		MaxDeflateLevel:     limits.DeflateLimit(),
		AuthRequired:        authRequired,
		OutputBufferSize:    id.OutputBufferSize,
		OutputBufferTimeout: id.OutputBufferTimeoutMS,
		Extended:            id.Extended,
		Capabilities:        id.Capabilities,
		MaxInFlightBytes:    id.MaxInFlightBytes,
		Watch:               id.Watch,
		ClusterTag:          id.clusterTag,
	}
	if id.Capabilities != 0 {
		agreed.MaxMessageSize = limits.MaxMessageSize
	}
	out, err := json.Marshal(agreed)
	if err != nil {
		panic(fmt.Sprintf("nsq: encode the IDENTIFY response: %v", err)) // cannot happen: the struct holds only numbers, strings and bools
	}
	return string(out)
}
