package nfqueue

import (
	"encoding/binary"
	"errors"
	"fmt"
	"syscall"
)

// Constants of the message format described in doc.go.
const (
	subsystem = 3 << 8 // NFNL_SUBSYS_QUEUE

	typePacket  = subsystem // NFQNL_MSG_PACKET is 0
	typeVerdict = subsystem | 1
	typeConfig  = subsystem | 2
	typeError   = 2 // NLMSG_ERROR: the response to a config message

	flagRequest = 1
	flagAck     = 4

	lengthHeader    = 16 + 4 // nlmsghdr and nfgenmsg
	lengthAttribute = 4

	attributePacketHeader  = 1
	attributeVerdictHeader = 2
	attributePayload       = 10
	attributeCommand       = 1
	attributeParameters    = 2
	attributeMaxLength     = 3
	attributeTypeBits      = 0x3fff // mask for an attribute's type; the other bits are flags

	commandBind   = 1
	commandUnbind = 2
	copyPacket    = 2

	drop   = 0
	accept = 1
)

// Packet is a queued packet that awaits a verdict.
type Packet struct {
	ID      uint32 // identifies the packet to Accept or Drop
	Payload []byte // the whole packet, starting with the IP header
}

var errTruncated = errors.New("nfqueue: truncated message from the kernel")

// appendHeader starts a netlink message. Call finish to fill in its length.
func appendHeader(b []byte, kind, flags, queue uint16) []byte {
	b = append(b, 0, 0, 0, 0)
	b = binary.NativeEndian.AppendUint16(b, kind)
	b = binary.NativeEndian.AppendUint16(b, flagRequest|flags)
	b = append(b, 0, 0, 0, 0, 0, 0, 0, 0) // sequence number and port ID, both 0
	b = append(b, 0, 0)                   // any family, version 0
	return binary.BigEndian.AppendUint16(b, queue)
}

func appendAttribute(b []byte, kind uint16, value []byte) []byte {
	b = binary.NativeEndian.AppendUint16(b, uint16(lengthAttribute+len(value)))
	b = binary.NativeEndian.AppendUint16(b, kind)
	b = append(b, value...)
	for len(b)%4 != 0 {
		b = append(b, 0)
	}
	return b
}

func finish(b []byte) []byte {
	binary.NativeEndian.PutUint32(b, uint32(len(b)))
	return b
}

// appendVerdict appends a verdict message. A non-nil payload replaces the packet. It
// returns false if the payload does not fit into a netlink attribute's 16-bit length, which
// happens only for the very largest IP packets.
func appendVerdict(b []byte, queue uint16, verdict, id uint32, payload []byte) ([]byte, bool) {
	if lengthAttribute+len(payload) > 0xffff {
		return b, false
	}
	b = appendHeader(b, typeVerdict, 0, queue)
	var header [8]byte
	binary.BigEndian.PutUint32(header[:], verdict)
	binary.BigEndian.PutUint32(header[4:], id)
	b = appendAttribute(b, attributeVerdictHeader, header[:])
	if payload != nil {
		b = appendAttribute(b, attributePayload, payload)
	}
	return finish(b), true
}

// parsePackets passes every packet in b to the callback. It stops at the first malformed
// message or error message from the kernel, and returns the error.
func parsePackets(b []byte, each func(Packet)) error {
	for len(b) > 0 {
		message, rest, err := nextMessage(b)
		if err != nil {
			return err
		}
		if binary.NativeEndian.Uint16(message[4:]) == typePacket {
			p, err := parsePacket(message)
			if err != nil {
				return err
			}
			each(p)
		}
		b = rest
	}
	return nil
}

// nextMessage splits the first netlink message off b. It converts a kernel error message
// into an error.
func nextMessage(b []byte) (message, rest []byte, err error) {
	if len(b) < lengthHeader {
		return nil, nil, errTruncated
	}
	length := binary.NativeEndian.Uint32(b)
	if length < lengthHeader || int64(length) > int64(len(b)) {
		return nil, nil, errTruncated
	}
	message, rest = b[:length], b[min(padded(int(length)), len(b)):]
	if binary.NativeEndian.Uint16(message[4:]) == typeError {
		if code := int32(binary.NativeEndian.Uint32(message[16:])); code != 0 {
			return nil, nil, fmt.Errorf("nfqueue: %w", syscall.Errno(-code))
		}
	}
	return message, rest, nil
}

func parsePacket(message []byte) (Packet, error) {
	var p Packet
	found := false
	for b := message[lengthHeader:]; len(b) >= lengthAttribute; {
		length := int(binary.NativeEndian.Uint16(b))
		if length < lengthAttribute || length > len(b) {
			return p, errTruncated
		}
		value := b[lengthAttribute:length]
		switch binary.NativeEndian.Uint16(b[2:]) & attributeTypeBits {
		case attributePacketHeader:
			if len(value) < 4 {
				return p, errTruncated
			}
			p.ID, found = binary.BigEndian.Uint32(value), true
		case attributePayload:
			p.Payload = value
		}
		b = b[min(padded(length), len(b)):]
	}
	if !found {
		return p, errors.New("nfqueue: a packet from the kernel has no id")
	}
	return p, nil
}

func padded(length int) int { return (length + 3) &^ 3 }
