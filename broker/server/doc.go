// Package server runs a broker core on a real operating system. It owns the sockets, files,
// clock and goroutines that package core must not use.
//
//	dir, err := datadir.OpenDir("/var/lib/pestle")
//	s, err := server.Open(server.Config{
//		Core: step.Config{Limits: nsq.DefaultLimits()}, TCPAddress: "127.0.0.1:4150",
//		HTTPAddress: "127.0.0.1:4151", FS: dir, Clock: server.SystemClock(), Log: slog.Default(),
//	})
//	go func() { <-s.Ready(); fmt.Println("serving", s.TCPAddr()) }()
//	err = s.Run(ctx) // cancelling ctx stops the server gracefully
//
// Only one goroutine at a time, the event loop, steps the core. All events reach the loop
// through one mailbox, which it drains a batch at a time. Effects are executed after the
// whole batch, so many frames for one connection share one write, and many publishes share
// one sync. The loop never delays to collect a larger batch.
//
//	reader  ──EvData──▶ ┌──────┐ ──FxSend──▶ writer     goroutines of a connection, while it needs them
//	writer  ──EvSent──▶ │ loop │ ──FxSync──▶ disk       one goroutine, in the order issued
//	disk   ─EvSynced──▶ │      │ ──FxRead──▶ reads      one goroutine, concurrent with writes
//	HTTP  ─EvRequest──▶ │      │ ──FxReply─▶ HTTP
//	peers ───EvTold───▶ └──────┘ ──FxTell──▶ peers      see package peer
//
// Waking one of these goroutines costs more than the work on a small message, so the loop takes
// three shortcuts. Each has the goroutine as its fallback:
//
//   - On Linux it reads uncompressed connections itself (see package poll).
//   - It writes small outputs itself, without blocking (see loop.flush).
//   - While the disk is fast, it writes and syncs small batches itself (see changes). If such a
//     sync is stuck, another goroutine continues as the loop (see standby).
//
// Every queue is bounded at its source. A reader has at most two blocks of input
// outstanding, and a peer has one window of frames. The disk goroutines only respond to the
// core's requests. The core stops sending to a connection that does not read. While the disk
// is backlogged, readers are paused (see loop.diskBacklogged).
//
// This package makes no decisions about messages, and never touches files in the data
// directory that are not the broker's own.
//
// # The cost of a publish
//
// On Linux, one node needs four system calls for a batch from one plain TCP connection: a read, a
// write to the journal, a sync and a write to the socket. Each further connection adds a read and
// a write. A few calls to epoll come on top. The event loop makes all these calls itself, and also
// decrypts uncompressed connections (broker/internal/poll). It hands the sync to another goroutine
// if the batch exceeds 32 KiB or if recent syncs took over 2 ms, so that a slow disk does not
// delay deliveries. Handing over small syncs too would slow waiting producers down.
//
// An idle connection has no goroutine and no read buffer, because the garbage collector scans
// every stack in each cycle. With access control it has one goroutine, and with compression
// another. The buffers for large commands, entries and items between nodes are reused
// (broker/internal/spare), so a node makes about one copy of a large message as garbage: the one
// in its log.
//
// Waiting producers are bound by the kernel's work for each response. Pipelined ones are bound by
// the core. To see where the time goes, run perf record -g during pestle bench broker.
//
// To use more cores, a node would need several threads for its sockets, or a loop and a journal
// for each data group. To gain from more nodes, each group would have to be placed on only three
// of them. Direct I/O, delayed TCP acknowledgements between nodes and earlier flushes are not
// used, because they gain little.
//
// # Adding a route
//
// A route declares its permission in http.go, and its query parameters in parameters.go. Describe
// it in docs/broker/openapi.yaml, and list it in docs/broker/protocol.md.
//
// # Limits of connections
//
//   - Beyond --max-connections, the node answers at most 16 further TCP connections at a time, and
//     16 of HTTP and HTTPS together. It closes the oldest to make room.
//   - An HTTP client has 10 s for its headers and 1 minute for its whole request. An idle
//     connection is closed after 2 minutes.
//   - The peer port allows 8 incomplete handshakes, each for 5 s. It closes the oldest to make
//     room.
//   - At most 16 journal files are open. The least recently used one is closed, and reopened on
//     demand.
//   - A client's TLS handshake may take 10 s, and counts against --max-connections meanwhile.
//   - A connection may send one IDENTIFY that adds TLS or compression, and nothing more until its
//     response. Otherwise it gets E_IDENTIFY_FAILED or is closed, and that input is never executed.
//   - --max-msg-size and --max-body-size apply to the expanded bytes, and compressed input takes no
//     more memory than plain input, however far it expands. A damaged stream, or a Snappy chunk
//     that expands beyond 64 KiB, gets E_INVALID.
//   - After one large message, an idle consumer takes under 24 KiB of heap, or 16 KiB without TLS.
//     A producer keeps its read buffers, and takes under 144 or 80 KiB.
//   - Snappy adds at most about 150 KiB to a connection, and deflate about 50 KiB.
//   - A PEM file may have up to 4 MiB.
package server
