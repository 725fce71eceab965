package steps

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/prometheus/procfs"

	"pestle/faults/tracer"
	"pestle/internal/appnote"
)

// Brokers are missing from these tables, because the run names its own.
var (
	serverByPort    = map[uint16]string{25: "the mail server", 1433: "SQL Server", 3306: "MySQL", 5432: "PostgreSQL", 6379: "Redis", 9042: "Cassandra", 9200: "Elasticsearch", 11211: "Memcached", 27017: "MongoDB"}
	serverByProgram = map[string]string{"mysqld": "MySQL", "postgres": "PostgreSQL", "redis-server": "Redis", "memcached": "Memcached", "mongod": "MongoDB"}
)

// notePeer records the address of a call's peer.
func (w *Watcher) notePeer(c *call) {
	if c.Medium != tracer.Outgoing {
		return
	}
	if w.addresses[c.place.name] == nil {
		w.addresses[c.place.name] = map[string]bool{}
	}
	w.addresses[c.place.name][c.Target] = true
}

// Peers returns the peers that the instances have exchanged data with, by name.
func (w *Watcher) Peers() (peers []appnote.Peer) {
	w.mu.Lock()
	defer w.mu.Unlock()
	unnamed := 0
	for _, name := range slices.Sorted(maps.Keys(w.addresses)) {
		peer := appnote.Peer{Name: name, Key: name}
		if w.addresses[name][name] { // an address differs between runs
			unnamed++
			peer.Key = fmt.Sprint("peer-", unnamed)
		}
		peers = append(peers, peer)
	}
	return peers
}

// guessPeer names the peer at an address by its port or its program, or else returns the address.
func guessPeer(address string) string {
	if at, err := netip.ParseAddrPort(address); err == nil && serverByPort[at.Port()] != "" {
		return serverByPort[at.Port()]
	}
	program := programWithSocket(listeningSocket(address))
	return cmp.Or(serverByProgram[program], program, address)
}

// listeningSocket returns the inode of this machine's socket that listens at an address, or 0.
func listeningSocket(address string) uint64 {
	const tcpListen, unixListen = 10, 1 << 16
	fs, err := procfs.NewDefaultFS()
	if err != nil {
		return 0
	}
	if at, err := netip.ParseAddrPort(address); err == nil {
		v4, _ := fs.NetTCP()  //nolint:staticcheck // netlink is faster, but this runs once for each peer
		v6, _ := fs.NetTCP6() //nolint:staticcheck // as above
		for _, s := range append(v4, v6...) {
			sameHost := s.LocalAddr.Equal(at.Addr().AsSlice()) || s.LocalAddr.IsUnspecified() && at.Addr().IsLoopback()
			if s.St == tcpListen && s.LocalPort == uint64(at.Port()) && sameHost {
				return s.Inode
			}
		}
	} else if table, err := fs.NetUNIX(); err == nil {
		for _, s := range table.Rows {
			if s.Path == address && s.Flags == unixListen {
				return s.Inode
			}
		}
	}
	return 0
}

// programWithSocket returns the name of a process that has a socket open, or "".
func programWithSocket(inode uint64) string {
	if inode == 0 {
		return ""
	}
	all, _ := procfs.AllProcs() // what cannot be read stays without a name
	for _, p := range all {
		if open, _ := p.FileDescriptorTargets(); slices.Contains(open, fmt.Sprintf("socket:[%d]", inode)) {
			name, _ := p.Comm()
			return name
		}
	}
	return ""
}
