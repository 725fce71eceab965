// Package nfqueue receives packets from the kernel's netfilter queue and sends back a
// verdict for each. It handles one netlink socket and its message format. A firewall rule
// selects the packets to queue, and the caller decides whether to accept them.
//
//	queue, err := nfqueue.Open(0)
//	…
//	poll(queue.FD())
//	err = queue.Receive(func(p nfqueue.Packet) {
//		err := queue.Accept(p.ID, nil)
//	})
//
// The message format is from linux/netfilter/nfnetlink_queue.h. Numbers are in host byte
// order unless marked BE:
//
//	u32 length  u16 type  u16 flags  u32 sequence  u32 port      struct nlmsghdr
//	u8 family  u8 version  u16 BE queue                          struct nfgenmsg
//	attributes: u16 length  u16 type  bytes, padded to 4
//
//	type 0 packet   from the kernel; attribute 1: u32 BE id, …; attribute 10: the IP packet
//	type 1 verdict  to the kernel; attribute 2: u32 BE 0 drop, 1 accept, u32 BE id; attribute 10: replacement packet
//	type 2 config   to the kernel; attribute 1: u8 1 bind, 2 unbind; 2: u32 BE bytes to copy per packet, u8 2; 3: u32 BE queue length
package nfqueue
