// Package sockets lists and aborts the pod's TCP connections with its peers, like `ss
// --kill`. The local process gets ECONNABORTED. The peer gets an RST, unless a firewall
// rule drops it.
//
//	connections, err := sockets.With(network.Covers)
//	…
//	torn, err := sockets.Destroy(connections)
package sockets
