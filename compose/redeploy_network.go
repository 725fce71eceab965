package compose

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/network"

	"pestle/compose/internal/stack"
)

// This file gives a redeployed broker a new host name. A container has the name of the one whose network it
// joins, so the broker's pod is replaced too.

// losesHostName reports whether a redeploy changes a service's host name.
func losesHostName(s stack.Storage) bool { return !s.FixesHostName && !s.SharesNetwork }

// replacePod replaces the container of a service's agent, and returns the new host name.
func (r *containerReplacer) replacePod(ctx context.Context, s *service) (hostName string, err error) {
	r.replacingPod.Lock()
	defer r.replacingPod.Unlock()
	var id [6]byte          // like the short id of a container, which is its default host name
	_, _ = rand.Read(id[:]) // it never fails
	hostName = hex.EncodeToString(id[:])
	kind, _ := r.layout.Plan.Target.Describe()
	s.pod.unwatch()
	for range 3 {
		before := slices.Clone(s.pod.addresses)
		if err := r.renamePod(ctx, s, hostName, kind.AdvertisesCanonicalName); err != nil {
			return "", err
		}
		hasMoved := slices.ContainsFunc(s.pod.addresses, func(a netip.Addr) bool { return !slices.Contains(before, a) })
		if !hasMoved || !kind.AdvertisesCanonicalName {
			r.watchAgent(s.pod)
			return hostName, r.fenceOffMachine(ctx)
		}
	}
	return "", errors.New("the engine keeps giving the container another address")
}

// renamePod replaces the container of a service's agent by one with another host name. With keepsCanonicalName,
// the old one's addresses resolve to the name of the service. The engine nearly always hands those out again.
func (r *containerReplacer) renamePod(ctx context.Context, s *service, hostName string, keepsCanonicalName bool) error {
	api, p := r.engine.api, s.pod
	old, err := api.ContainerInspect(ctx, p.owner)
	if err != nil {
		return err
	}
	endpoints := endpointsAfter(old, s.Service, hostName)
	config, host := old.Config, old.HostConfig
	if keepsCanonicalName {
		host.ExtraHosts = canonicalHosts(old, s.Service, hostName)
	}
	config.Hostname = hostName
	if err := errors.Join(p.close(), api.ContainerRemove(ctx, p.owner, container.RemoveOptions{Force: true})); err != nil {
		return err
	}
	if err := r.engine.createInNetworks(ctx, p.owner, config, host, endpoints); err != nil {
		return err
	}
	p.addresses = nil
	return r.objects.runAgent(ctx, p, projectAgent)
}

// canonicalHosts returns a container's extra hosts, with which its addresses resolve to the name of its service.
// A resolver may return only the first address of a name, and Java accepts a canonical name only if that leads back
// to the address of the host name. Both names therefore get the same first address.
func canonicalHosts(old container.InspectResponse, service, hostName string) []string {
	hosts := slices.DeleteFunc(slices.Clone(old.HostConfig.ExtraHosts), func(entry string) bool {
		return strings.HasPrefix(entry, service+":") || strings.HasPrefix(entry, old.Config.Hostname+":")
	})
	networks := old.NetworkSettings.Networks
	for _, name := range []string{service, hostName} {
		for _, key := range slices.Sorted(maps.Keys(networks)) {
			hosts = append(hosts, name+":"+networks[key].IPAddress)
		}
	}
	return hosts
}

// endpointsAfter returns a container's places in its networks, where it answers to a new host name.
func endpointsAfter(old container.InspectResponse, service, hostName string) map[string]*network.EndpointSettings {
	isOutdated := func(alias string) bool {
		return alias != service && (alias == old.Config.Hostname || len(alias) == len(hostName) && strings.HasPrefix(old.ID, alias))
	}
	endpoints := map[string]*network.EndpointSettings{}
	for name, e := range old.NetworkSettings.Networks {
		aliases := append(slices.DeleteFunc(slices.Clone(e.Aliases), isOutdated), hostName)
		endpoints[name] = &network.EndpointSettings{IPAMConfig: e.IPAMConfig, Aliases: aliases}
	}
	return endpoints
}

// createInNetworks creates a container in one or more networks. An older engine takes only one with the container.
func (e *Engine) createInNetworks(ctx context.Context, name string, config *container.Config, host *container.HostConfig, endpoints map[string]*network.EndpointSettings) error {
	names := slices.Sorted(maps.Keys(endpoints))
	host.NetworkMode = container.NetworkMode(names[0])
	first := &network.NetworkingConfig{EndpointsConfig: map[string]*network.EndpointSettings{names[0]: endpoints[names[0]]}}
	_, err := e.api.ContainerCreate(ctx, config, host, first, nil, name)
	for _, further := range names[1:] {
		if err == nil {
			err = e.api.NetworkConnect(ctx, further, name, endpoints[further])
		}
	}
	return err
}
