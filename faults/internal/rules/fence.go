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

// Fence drops all packets to some addresses, except the datagrams for a name server. The rules last
// until Close.
func (t *Table) Fence(addresses []netip.Addr) error {
	const dnsPort = 53
	chain := t.conn.AddChain(&nftables.Chain{
		Name: "fence", Table: t.table, Type: nftables.ChainTypeFilter,
		Hooknum: nftables.ChainHookOutput, Priority: nftables.ChainPriorityFilter,
	})
	isLookup := []expr.Any{
		&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1}, equals(expr.CmpOpEq, []byte{unix.IPPROTO_UDP}),
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: targetPortAt, Len: 2},
		equals(expr.CmpOpEq, binaryutil.BigEndian.PutUint16(dnsPort)),
	}
	t.rule(chain, isLookup, []expr.Any{&expr.Verdict{Kind: expr.VerdictAccept}})
	for _, to := range addresses {
		t.rule(chain, []expr.Any{address(destinationAt), equals(expr.CmpOpEq, to.AsSlice())}, []expr.Any{&expr.Verdict{Kind: expr.VerdictDrop}})
	}
	if err := t.conn.Flush(); err != nil {
		return fmt.Errorf("add the fence to nftables table %s: %w", tableName, err)
	}
	return nil
}
