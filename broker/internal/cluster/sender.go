package cluster

import "pestle/broker/internal/codec"

// SenderOf returns the field From of an encoded frame, without verifying the rest. It
// returns 0, which DecodeFrame never accepts, if the frame ends too early.
func SenderOf(frame []byte) uint64 {
	d := codec.Decoder{In: frame[min(len(frame), 2):]} // skip the magic byte and the version
	d.Fixed64()                                        // skip the cluster ID
	return d.Uint()
}
