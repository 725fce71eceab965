package proctree

import (
	"fmt"
	"net/netip"

	"github.com/prometheus/procfs"
)

// established is the state of a working connection in /proc/net/tcp.
const established = 1

// Peers returns the remote addresses of the established TCP connections that a process and its
// descendants hold in the caller's network namespace. It returns nil without /proc.
func Peers(pid int) (peers []netip.AddrPort) {
	fs, err := procfs.NewDefaultFS()
	if err != nil {
		return nil
	}
	open := map[string]bool{}
	for _, member := range Of(pid) {
		process, err := fs.Proc(member)
		if err != nil {
			continue // it has just exited
		}
		targets, _ := process.FileDescriptorTargets() // none if it has just exited
		for _, target := range targets {
			open[target] = true
		}
	}
	// The kernel may lack a protocol.
	overIPv4, _ := fs.NetTCP()  //nolint:staticcheck // netlink is faster, which a few sockets do not need
	overIPv6, _ := fs.NetTCP6() //nolint:staticcheck // the same
	for _, socket := range append(overIPv4, overIPv6...) {
		remote, valid := netip.AddrFromSlice(socket.RemAddr)
		if valid && socket.St == established && open[fmt.Sprintf("socket:[%d]", socket.Inode)] {
			peers = append(peers, netip.AddrPortFrom(remote.Unmap(), uint16(socket.RemPort)))
		}
	}
	return peers
}
