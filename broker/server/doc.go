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
package server
