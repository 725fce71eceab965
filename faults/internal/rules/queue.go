//go:build linux

package rules

import (
	"github.com/google/nftables/binaryutil"
	"github.com/google/nftables/expr"
	"github.com/google/nftables/xt"
)

// QueueNumber is the netfilter queue of the shaped packets.
const QueueNumber = 0

// Mark is the firewall mark on packets that the shaper sends. It keeps them from being
// shaped again.
const Mark = 0xC4A05

// Way is the mechanism by which a rule sends packets to the queue. A kernel may support
// either or both.
type Way string

// The queueing mechanisms. NoQueue is the zero value.
const (
	NoQueue     Way = ""
	NativeQueue Way = "native" // uses the nftables queue expression, which requires CONFIG_NFT_QUEUE
	TargetQueue Way = "xt"     // uses the iptables NFQUEUE target, which requires CONFIG_NETFILTER_XT_TARGET_NFQUEUE and CONFIG_NFT_COMPAT
)

// queueRevision is the revision of the NFQUEUE target that has the bypass flag.
const queueRevision = 3

// verdict returns the expression that sends a packet to the queue. Packets bypass the queue
// while no process has it open.
func (w Way) verdict() expr.Any {
	if w == NativeQueue {
		return &expr.Queue{Num: QueueNumber, Total: 1, Flag: expr.QueueFlagBypass}
	}
	const bypass = 1
	info := make(xt.Unknown, 0, 8) // struct xt_NFQ_info_v3: queue, queues, flags; padded
	for _, field := range []uint16{QueueNumber, 1, bypass, 0} {
		info = append(info, binaryutil.NativeEndian.PutUint16(field)...)
	}
	return &expr.Target{Name: "NFQUEUE", Rev: queueRevision, Info: &info}
}
