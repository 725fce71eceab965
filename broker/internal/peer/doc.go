// Package peer transports frames between the nodes of a cluster. Frames are opaque to it,
// and any frame may be lost: the replication protocol retransmits as needed.
//
//	t := peer.New(peer.Config{Node: 1, Listener: l, Deliver: deliver, Log: slog.Default()})
//	t.Serve()
//	t.Tell(2, "10.0.0.2:4160", frame)
//	t.Flush(true)
//
// A node dials a peer when it first has a frame for that peer. Each connection carries
// frames in one direction only. The wire format follows; all numbers are big-endian.
//
//	offset  bytes  handshake, sent once by the dialling node
//	0       7      "PESTLEP"
//	7       1      version of this format, 1
//	8       8      id of the dialling node
//	16      8      id of the node it wants to reach
//	24      4      CRC-32C of the preceding bytes
//
//	offset  bytes  handshake response; no frame is sent before it, so that frames
//	               do not pile up for a node that is paused or not yet ready
//	0       1      1: welcome
//
//	offset  bytes  then each frame, sent by the dialling node
//	0       4      length n of the frame, at most MaxFrame
//	4       4      CRC-32C of the length
//	8       n      the frame, whose content has its own checksums
//
// A connection with an invalid handshake is logged and closed before any frame is read. A
// connection with a corrupt frame length is closed too, because the later frame boundaries
// cannot be found.
//
// With Config.TLS, the same bytes travel inside TLS 1.3, and the listener tells the two kinds
// of connection apart by their first byte. Both sides present a certificate that names their
// cluster and node ID; see package pestle/internal/certs. Host names play no part.
//
// Sending never blocks. If a peer is unreachable or stalled, or its queue is full, frames
// for it are dropped and counted. A connection on which the other machine acknowledges
// nothing for four seconds is closed, so that a healed partition ends without waiting for
// the kernel's retransmissions.
//
// # Timeouts and limits
//
//   - A connection is replaced after 4 s without a TCP acknowledgement, or sooner if it is stalled
//     and the other node reconnects.
//   - Connecting to one IP address and the handshake have 500 ms each. After a failure, the node
//     tries again within 500 ms.
//   - The lookup of a host name has 15 s, and is then repeated. If it takes over 500 ms, the node
//     meanwhile uses the name's previous addresses.
//   - Beyond 96 MiB of unsent data for one node, frames are dropped and counted in
//     pestle_peer_dropped_frames_total. Replication sends them again.
package peer
