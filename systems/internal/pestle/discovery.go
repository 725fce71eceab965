package pestle

import (
	"context"
	"errors"
	"net"
	"time"

	"pestle/systems"
	"pestle/systems/internal/nsq"
	"pestle/systems/target"
)

// Companions implements systems.System. The only one is pestle lookupd.
func (System) Companions(at systems.Site) ([]systems.Companion, error) {
	if at.Discovery != target.LookupdDiscovery {
		return nil, nil
	}
	flags, err := nsq.LookupdFlags(at)
	return []systems.Companion{{Name: nsq.LookupdName, Command: withoutUsersSettings(append([]string{at.Program, "lookupd"}, flags...))}}, err
}

// discoveryFlags returns the flags with which consumers can discover a node.
func discoveryFlags(n systems.Node, at systems.Site) []string {
	if at.Discovery == "" {
		return nil
	}
	host, _, _ := net.SplitHostPort(n.TCP) // the harness generated the address, so it has a port
	flags := []string{"--broadcast-address=" + host}
	if at.Discovery == target.LookupdDiscovery {
		flags = append(flags, nsq.RegisterFlag(at))
	}
	return flags
}

// Directories implements systems.Discoverable. The limits are those of broker/internal/lookupd/doc.go.
func (s System) Directories(discovery string, nodes []systems.Node) (list []systems.Directory) {
	const join, reach = 5 * time.Second, 5 * time.Second
	if discovery == target.LookupdDiscovery {
		d := s.System.Directories(discovery, nodes)[0]
		return []systems.Directory{{Node: d.Node, Join: join, Exited: time.Second, Silent: 5 * time.Second, Reach: reach}}
	}
	slowness := time.Duration(1)
	if k := s.Target.Knobs; len(s.Target.Flags) > 0 || k != nil && k.Widest().Largest > 8<<20 {
		slowness = 4 // a broker that accepts very large messages has longer timeouts
	}
	for _, n := range nodes {
		list = append(list, systems.Directory{Node: n, Join: slowness * join, Exited: slowness * 3 * time.Second, Silent: slowness * 3 * time.Second, Reach: reach})
	}
	return list
}

// List implements systems.Discoverable. It asks what consumers ask, unless an operator has
// just deleted the topic.
func (s System) List(ctx context.Context, d systems.Directory, topic string) ([]string, error) {
	addresses, err := nsq.Lookup(ctx, d.Node, topic)
	if errors.Is(err, systems.ErrRefused) || err == nil && len(addresses) == 0 {
		return s.System.List(ctx, d, topic)
	}
	return addresses, err
}
