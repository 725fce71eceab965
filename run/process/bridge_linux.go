package process

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"syscall"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"

	"pestle/faults/agent"
)

// bridge connects the network namespaces of a run's processes to each other and to the host
// machine. The bridge device has its own namespace too. All namespaces are unnamed, so the
// kernel removes them when the harness exits, even if it is killed.
type bridge struct {
	spawner *spawner
	subnet  agent.Subnet
	device  *netlink.Bridge
	uplink  netlink.Link // the host machine's end of the link to the bridge

	home, own netns.NsHandle
	pods      map[string]netns.NsHandle // network namespace of each process, by name
}

func (n *spawner) makeBridge() (*bridge, error) {
	b := &bridge{spawner: n, home: netns.None(), own: netns.None(), pods: map[string]netns.NsHandle{}}
	if err := n.do(b.make); err != nil {
		return nil, errors.Join(err, b.close())
	}
	return b, nil
}

func (b *bridge) make() (err error) {
	if b.home, err = netns.Get(); err != nil {
		return err
	}
	if b.own, err = b.namespace(); err != nil {
		return err
	}
	b.device = &netlink.Bridge{LinkAttrs: netlink.LinkAttrs{Name: "bridge", Flags: net.FlagUp, TxQLen: -1}}
	if err := b.in(b.own, func() error { return netlink.LinkAdd(b.device) }); err != nil {
		return fmt.Errorf("create a network bridge: %w", err)
	}
	for b.subnet = range agent.Subnets(byte(os.Getpid())) {
		// The device name reserves the subnet: if two runs pick the same subnet, only one
		// can create the device.
		b.uplink, err = b.wire(fmt.Sprintf("pestle%d", b.subnet.Addr().As4()[2]), b.subnet.Gateway())
		if !errors.Is(err, syscall.EEXIST) {
			return err
		}
	}
	return fmt.Errorf("no subnet of %s is free", agent.Range)
}

// plug creates a process's network namespace and connects it to the bridge.
func (b *bridge) plug(process string, address netip.Addr) error {
	return b.spawner.do(func() error {
		ns, err := b.namespace()
		if err != nil {
			return err
		}
		b.pods[process] = ns
		return b.in(ns, func() error {
			_, err := b.wire("eth0", address)
			return errors.Join(err, netlink.LinkSetUp(&netlink.Device{LinkAttrs: netlink.LinkAttrs{Name: "lo"}}))
		})
	})
}

// wire creates a veth pair between the calling thread's namespace and the bridge.
func (b *bridge) wire(name string, address netip.Addr) (netlink.Link, error) {
	port := fmt.Sprintf("port%d", address.As4()[3])
	link := netlink.NewVeth(netlink.LinkAttrs{Name: name, TxQLen: -1})
	link.PeerName, link.PeerNamespace = port, netlink.NsFd(b.own)
	if err := netlink.LinkAdd(link); err != nil {
		return nil, fmt.Errorf("create a veth device: %w", err)
	}
	here, err := netns.Get()
	if err != nil {
		return link, err
	}
	other := &netlink.Device{LinkAttrs: netlink.LinkAttrs{Name: port}}
	return link, errors.Join(
		netlink.AddrAdd(link, &netlink.Addr{IPNet: &net.IPNet{IP: address.AsSlice(), Mask: net.CIDRMask(b.subnet.Bits(), 32)}}),
		netlink.LinkSetUp(link),
		visit(b.own, here, func() error { return errors.Join(netlink.LinkSetMaster(other, b.device), netlink.LinkSetUp(other)) }),
		here.Close(),
	)
}

// namespace creates a network namespace and moves the calling thread back to the host's.
func (b *bridge) namespace() (netns.NsHandle, error) {
	ns, err := netns.New()
	if err != nil {
		return netns.None(), fmt.Errorf("create a network namespace: %w", err)
	}
	return ns, netns.Set(b.home)
}

// within runs the callback in the process's network namespace, so that a child started
// there inherits it. It must run on the thread that starts all children. If b is nil or the
// process has no namespace, the host's network is used.
func (b *bridge) within(process string, do func() error) error {
	if b != nil {
		if ns, ok := b.pods[process]; ok {
			return b.in(ns, do)
		}
	}
	return do()
}

func (b *bridge) in(ns netns.NsHandle, do func() error) error { return visit(ns, b.home, do) }

// visit runs the callback in the first namespace and then switches to the second. The
// calling goroutine must be locked to its thread.
func visit(ns, back netns.NsHandle, do func() error) error {
	if err := netns.Set(ns); err != nil {
		return fmt.Errorf("enter a network namespace: %w", err)
	}
	return errors.Join(do(), netns.Set(back))
}

// close releases the subnet immediately, instead of waiting for the kernel's slower
// cleanup.
func (b *bridge) close() error {
	if b == nil {
		return nil
	}
	var errs []error
	if b.uplink != nil {
		errs = append(errs, netlink.LinkDel(b.uplink))
	}
	for _, ns := range b.pods {
		errs = append(errs, ns.Close())
	}
	for _, ns := range []netns.NsHandle{b.own, b.home} {
		if ns.IsOpen() {
			errs = append(errs, ns.Close())
		}
	}
	return errors.Join(errs...)
}
