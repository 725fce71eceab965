package core

import (
	pb "go.etcd.io/raft/v3/raftpb"

	"pestle/broker/internal/cluster"
	"pestle/broker/internal/codec"
	"pestle/broker/internal/relay"
)

// FrameItem describes one item of a frame between nodes, for simulators and their traces.
type FrameItem struct {
	Name     string // For people; the wording may change.
	Metadata bool   // The item is a Raft message of group 0.
	Periodic bool   // An idle cluster sends such items too.
	Ping     bool   // The item keeps an idle relay session open.
}

// DescribeFrame appends the items of the frame in an FxTell to list.
func DescribeFrame(list []FrameItem, data []byte) []FrameItem {
	f, err := cluster.DecodeFrame(data)
	if err != nil {
		return append(list, FrameItem{Name: "malformed frame"})
	}
	for d := (codec.Decoder{In: f.Items}); len(d.In) > 0 && d.Err == nil; {
		kind := d.Byte()
		body := codec.Decoder{In: d.Bytes()}
		switch kind {
		case cluster.Raft:
			group, _, t := body.Uint(), body.Uint(), pb.MessageType(body.Byte())
			list = append(list, FrameItem{Name: raftName(t), Metadata: group == 0, Periodic: t == pb.MsgHeartbeat || t == pb.MsgHeartbeatResp})
		case cluster.Relay:
			body.Uint() // the group
			relay.Describe(body.In, func(name string) {
				list = append(list, FrameItem{Name: name, Periodic: name == relay.Ping, Ping: name == relay.Ping})
			})
		case cluster.Hello, cluster.Welcome, cluster.Retired, cluster.AskProgress, cluster.Progress:
			list = append(list, FrameItem{Name: "node status", Periodic: true})
		case cluster.Mark, cluster.Receipt:
			list = append(list, FrameItem{Name: "flow control", Periodic: true})
		case cluster.Piece:
			list = append(list, FrameItem{Name: pieceName(body.Byte()), Metadata: body.Uint() == 0})
		default:
			list = append(list, FrameItem{Name: itemName(kind)})
		}
	}
	return list
}

// pieceName names a piece like the item of the given kind that it belongs to.
func pieceName(kind byte) string {
	switch kind {
	case cluster.Raft:
		return raftName(pb.MsgApp)
	case cluster.Relay:
		return "relayed messages"
	}
	return itemName(kind)
}

func raftName(t pb.MessageType) string {
	switch t {
	case pb.MsgApp:
		return "append"
	case pb.MsgAppResp:
		return "append response"
	case pb.MsgPreVote:
		return "pre-vote request"
	case pb.MsgPreVoteResp:
		return "pre-vote response"
	case pb.MsgVote:
		return "vote request"
	case pb.MsgVoteResp:
		return "vote response"
	case pb.MsgSnap:
		return "snapshot offer"
	case pb.MsgTimeoutNow:
		return "order to campaign"
	}
	return "Raft message"
}

func itemName(kind byte) string {
	switch kind {
	case cluster.Forward:
		return "forwarded proposal"
	case cluster.Taken, cluster.Refused:
		return "response to a proposal"
	case cluster.Fetch:
		return "request for messages"
	case cluster.Messages:
		return "stored messages"
	case cluster.Transfer:
		return "transfer request"
	case cluster.AskState:
		return "snapshot request"
	case cluster.GroupState:
		return "snapshot"
	}
	return "other item"
}
