//go:build linux

package rules

import (
	"fmt"
	"net/netip"

	"github.com/google/nftables"
	"github.com/google/nftables/binaryutil"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"
)

// beforeEngineNAT precedes the rules with which Docker redirects lookups to its own name server.
const beforeEngineNAT = -110

// RedirectLookups sends the datagrams for some name servers to a port of the loopback device, except
// those that come from the port exempt. The rules last until Close.
func (t *Table) RedirectLookups(servers []netip.AddrPort, to, exempt uint16) error {
	chain := t.conn.AddChain(&nftables.Chain{
		Name: "lookups", Table: t.table, Type: nftables.ChainTypeNAT,
		Hooknum: nftables.ChainHookOutput, Priority: nftables.ChainPriorityRef(beforeEngineNAT),
	})
	port := func(at uint32) expr.Any {
		return &expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: at, Len: 2}
	}
	bytesOf := binaryutil.BigEndian.PutUint16
	redirect := []expr.Any{&expr.Immediate{Register: 1, Data: bytesOf(to)}, &expr.Redir{RegisterProtoMin: 1}}
	for _, server := range servers {
		t.rule(chain, []expr.Any{
			&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1}, equals(expr.CmpOpEq, []byte{unix.IPPROTO_UDP}),
			address(destinationAt), equals(expr.CmpOpEq, server.Addr().AsSlice()),
			port(targetPortAt), equals(expr.CmpOpEq, bytesOf(server.Port())),
			port(sourcePortAt), equals(expr.CmpOpNeq, bytesOf(exempt)),
		}, redirect)
	}
	if err := t.conn.Flush(); err != nil {
		return fmt.Errorf("redirect the lookups of names, which needs NAT in nftables: %w", err)
	}
	return nil
}
