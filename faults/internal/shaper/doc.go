// Package shaper decides which packets arriving at a pod are delayed, dropped, duplicated,
// reordered or corrupted, and when each is released. It has no socket, clock or thread: the
// caller supplies the time and the packets, and applies the decisions. The same packets at
// the same times therefore get the same decisions.
//
//	s := shaper.New()
//	s.Impose(now, 7, peers, agent.Shaping{Seed: 1, Delay: 25 * time.Millisecond})
//	for {
//		decisions = s.Take(now, id, packet, decisions[:0]) // for this packet, unless it is held
//		decisions = s.Due(now, decisions)                  // for held packets that are now due
//		…
//		at, ok := s.Next()                                 // sleep until then
//	}
//
// Each fault has one PRNG per peer, seeded with the fault's seed and the peer's address,
// and always draws drawsPerPacket numbers per packet. The decisions for a peer's k-th
// packet thus depend on nothing else.
package shaper
