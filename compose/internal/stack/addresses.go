package stack

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"io"
	"io/fs"
	"net/netip"
	"os"
	"slices"
	"strings"
)

// This file keeps the fixed addresses of a project's services, if the services need them.

// addressPool is an entry of a network's ipam.config.
type addressPool struct {
	Subnet   string            `json:"subnet,omitempty"`
	Gateway  string            `json:"gateway,omitempty"`
	Range    string            `json:"ip_range,omitempty"` // the addresses that the engine hands out
	Reserved map[string]string `json:"aux_addresses,omitempty"`
}

// NeedsFixedAddresses reports whether a service refers to another by its ipv4_address. Otherwise the
// copy does without them, and can run beside the original.
func (c *Copy) NeedsFixedAddresses() bool {
	var fixed []string
	for _, s := range c.Selected {
		for _, e := range s.Networks {
			fixed = append(fixed, e.Address)
		}
	}
	fixed = sortedSet(fixed)
	if len(fixed) == 0 {
		return false
	}
	hasAddress := func(text []byte) bool {
		return slices.ContainsFunc(fixed, func(address string) bool { return strings.Contains(string(text), address) })
	}
	texts := []any{c.plan.Target.Running, c.Configs}
	for _, s := range c.Selected {
		texts = append(texts, s.only("environment", "command", "entrypoint", "extra_hosts", "dns", "healthcheck"))
		for _, m := range c.mountsOf(s) {
			if m.Type == bindMount && c.anyFileHas(m.Source, hasAddress) {
				return true
			}
		}
	}
	all, _ := json.Marshal(texts) // texts cannot fail
	return hasAddress(all)
}

// anyFileHas reports whether the start of a file at a bound path passes a test. It skips the files
// that define the project.
func (c *Copy) anyFileHas(source string, test func([]byte) bool) (found bool) {
	_ = c.walk(source, func(file, _ string, info fs.FileInfo) error { // copying the files reports the errors
		defines := slices.ContainsFunc(c.Source.Files, func(name string) bool { return resolved(absolute(c.Source.Dir, name)) == file })
		if defines || !info.Mode().IsRegular() {
			return nil
		}
		if content, err := os.Open(file); err == nil {
			start, _ := io.ReadAll(io.LimitReader(content, largestConfig))
			content.Close()
			found = test(start)
		}
		if found {
			return fs.SkipAll
		}
		return nil
	})
	return found
}

// reserveAddresses returns pools from which the engine hands out no fixed address. The engine itself
// reserves such an address only while its container runs, and Pestle's containers start earlier.
func (c *Copy) reserveAddresses(network string, pools []addressPool) []addressPool {
	var fixed []netip.Addr
	for _, s := range c.Selected {
		if address, err := netip.ParseAddr(s.Networks[network].Address); err == nil {
			fixed = append(fixed, address)
		}
	}
	pools = slices.Clone(pools)
	for i, pool := range pools {
		dynamic, err := netip.ParsePrefix(cmp.Or(pool.Range, pool.Subnet))
		if err != nil || !dynamic.Addr().Is4() || !slices.ContainsFunc(fixed, dynamic.Contains) {
			continue
		}
		dynamic = dynamic.Masked()
		if free, found := largestFree(dynamic, fixed); found {
			pools[i].Range = free.String()
			pools[i].Gateway = cmp.Or(pool.Gateway, dynamic.Addr().Next().String()) // or it would move into the range
		}
	}
	return pools
}

// largestFree returns the largest block within an IPv4 block that has none of the taken addresses.
func largestFree(block netip.Prefix, taken []netip.Addr) (free netip.Prefix, found bool) {
	for blocks := []netip.Prefix{block}; len(blocks) > 0; blocks = blocks[1:] {
		block := blocks[0]
		if !slices.ContainsFunc(taken, block.Contains) {
			return block, true
		}
		if block.IsSingleIP() {
			continue
		}
		bits := block.Bits() + 1
		upper := block.Addr().As4()
		binary.BigEndian.PutUint32(upper[:], binary.BigEndian.Uint32(upper[:])|1<<(32-bits))
		blocks = append(blocks, netip.PrefixFrom(netip.AddrFrom4(upper), bits), netip.PrefixFrom(block.Addr(), bits))
	}
	return netip.Prefix{}, false
}
