package outside

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"syscall"

	"github.com/google/nftables"
	"github.com/google/nftables/binaryutil"
	"github.com/google/nftables/expr"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// This file connects the stand-in to the networks of its container. No address is translated, because
// the run's clock recognises a connection by the addresses at its two ends.

// Listen begins to answer in all networks of this network namespace, which must be a container's own.
// taken has the addresses of the other containers. It needs NET_ADMIN and NET_BIND_SERVICE. If the
// kernel has no TPROXY, only the usual and the published ports are answered.
func (s *StandIn) Listen(taken []netip.Addr) (err error) {
	s.hosts.taken = taken
	s.hosts.subnets, err = findSubnets()
	if err != nil {
		return fmt.Errorf("list the networks: %w", err)
	}
	names, err := net.ListenUDP("udp4", nil)
	if err != nil {
		return err
	}
	s.serveNames(names)
	usual := slices.Concat(webPorts, mailPorts, secureMailPorts, s.options.Published)
	slices.Sort(usual)
	usual = slices.Compact(usual)
	for _, port := range usual {
		listener, err := listen(port, nil)
		if err != nil {
			return err
		}
		s.accept(listener)
	}
	others, err := listen(0, makeTransparent)
	if err == nil {
		s.accept(others)
		_ = s.divert(addressOf(others.Addr()).Port(), usual) // the other ports then refuse connections
	}
	return nil
}

func findSubnets() (subnets []*subnet, err error) {
	addresses, err := netlink.AddrList(nil, netlink.FAMILY_V4)
	for _, a := range addresses {
		own, _ := netip.ParsePrefix(a.IPNet.String())
		if !own.IsValid() || own.Addr().IsLoopback() {
			continue
		}
		device := &netlink.Device{LinkAttrs: netlink.LinkAttrs{Index: a.LinkIndex}}
		subnets = append(subnets, newSubnet(own, func(further netip.Addr) error {
			return netlink.AddrAdd(device, &netlink.Addr{IPNet: netlink.NewIPNet(further.AsSlice())})
		}))
	}
	return subnets, err
}

func listen(port uint16, control func(string, string, syscall.RawConn) error) (net.Listener, error) {
	config := net.ListenConfig{Control: control, KeepAlive: -1}
	config.SetMultipathTCP(false)
	return config.Listen(context.Background(), "tcp4", fmt.Sprint(":", port))
}

// makeTransparent lets a listener accept connections to other ports than its own.
func makeTransparent(_, _ string, socket syscall.RawConn) error {
	var refused error
	err := socket.Control(func(fd uintptr) { refused = unix.SetsockoptInt(int(fd), unix.SOL_IP, unix.IP_TRANSPARENT, 1) })
	return errors.Join(err, refused)
}

// divert gives the listener at a port the connections to all ports of the outside hosts, except some.
func (s *StandIn) divert(to uint16, except []uint16) error {
	const destinationAt, portAt = 16, 2 // offsets in the headers of IPv4 and TCP
	conn, err := nftables.New()
	if err != nil {
		return err
	}
	bytesOf := binaryutil.BigEndian.PutUint16
	rule := []expr.Any{
		&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: []byte{unix.IPPROTO_TCP}},
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: destinationAt, Len: 4},
		&expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: []byte{127}}, // the first byte of a loopback address
	}
	for _, n := range s.hosts.subnets {
		rule = append(rule, &expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: n.own.Addr().AsSlice()})
	}
	rule = append(rule, &expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: portAt, Len: 2})
	for _, port := range except {
		rule = append(rule, &expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: bytesOf(port)})
	}
	rule = append(rule,
		&expr.Immediate{Register: 1, Data: bytesOf(to)},
		&expr.TProxy{Family: byte(nftables.TableFamilyIPv4), TableFamily: byte(nftables.TableFamilyIPv4), RegPort: 1})
	table := conn.AddTable(&nftables.Table{Family: nftables.TableFamilyIPv4, Name: "pestle-outside"})
	chain := conn.AddChain(&nftables.Chain{
		Name: "ports", Table: table, Type: nftables.ChainTypeFilter, Hooknum: nftables.ChainHookPrerouting, Priority: nftables.ChainPriorityMangle,
	})
	conn.AddRule(&nftables.Rule{Table: table, Chain: chain, Exprs: rule})
	return conn.Flush()
}
