package command

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"pestle/broker/internal/peer"
	"pestle/broker/step"
)

// This file checks the addresses of a server against each other, and against its protection.

// clientAddressFlags are the listen addresses whose default is on loopback.
var clientAddressFlags = []string{"tcp-address", "http-address"}

// hostOf returns the host of host:port, or "" if the address has another form.
func hostOf(address string) string {
	host, _, _ := net.SplitHostPort(address)
	return host
}

// isLoopback reports whether a host surely means this machine to itself alone. It asks no resolver.
func isLoopback(host string) bool {
	ip, err := netip.ParseAddr(strings.Trim(host, "[]"))
	if err == nil {
		return ip.Unmap().IsLoopback()
	}
	return strings.EqualFold(strings.TrimSuffix(host, "."), "localhost")
}

// onLoopbackByDefault returns the client address flags that were not set, and so listen on loopback.
func onLoopbackByDefault(flags *pflag.FlagSet) (unset []*pflag.Flag) {
	for _, name := range clientAddressFlags {
		if flag := flags.Lookup(name); !flag.Changed && isLoopback(hostOf(flag.Value.String())) {
			unset = append(unset, flag)
		}
	}
	return unset
}

// openingArguments returns the arguments that make these flags listen on every interface.
func openingArguments(unset []*pflag.Flag) string {
	var arguments []string
	for _, flag := range unset {
		_, port, _ := net.SplitHostPort(flag.Value.String())
		arguments = append(arguments, "--"+flag.Name+"=0.0.0.0:"+port)
	}
	return strings.Join(arguments, " and ")
}

// checkAdvertised refuses to send clients to another host while a port is on loopback by default.
func checkAdvertised(flags *pflag.FlagSet, broadcast string) error {
	unset := onLoopbackByDefault(flags)
	if broadcast == "" || isLoopback(broadcast) || len(unset) == 0 {
		return nil
	}
	return fmt.Errorf("--broadcast-address is %.80q, but nobody could connect there, because the server listens only on loopback by default; set %s, or other addresses",
		broadcast, openingArguments(unset))
}

// checkPeerPort refuses a peer port through which other machines could bypass the access rules.
func (f *brokerFlags) checkPeerPort() error {
	hasRules := f.access.File != "" || len(f.access.Hook.Addresses) > 0
	if !hasRules || f.peer == "" || isLoopback(hostOf(f.peer)) {
		return nil
	}
	problem := fmt.Sprintf("the node has access rules, but anyone who reaches its peer port %s could bypass them", f.peer)
	switch mode := peer.Mode(f.peerTLS.mode); {
	case f.peerTLS.files.Cert == "":
		return errors.New(problem + "; set --peer-tls-cert, --peer-tls-key and --peer-tls-ca-file, whose files pestle certs create makes")
	case mode == peer.Accept || mode == peer.Dial:
		return errors.New(problem + "; set --peer-tls-mode=require, or turn on the access rules after the rollout of TLS")
	}
	return nil
}

// httpsAddress returns the address of HTTPS, whose default has the host of HTTP.
func (f *brokerFlags) httpsAddress() string {
	if f.flags.Changed("https-address") {
		return f.transport.https
	}
	_, port, _ := net.SplitHostPort(f.transport.https)
	return net.JoinHostPort(hostOf(f.http), port)
}

// warnIfOutOfReach logs a warning if the node works with other machines, whose clients cannot reach it.
func (f *brokerFlags) warnIfOutOfReach(members []step.Member, log *slog.Logger) {
	others := slices.Clone(f.discovery.lookupds)
	for _, m := range members {
		others = append(others, m.Address)
	}
	unset := onLoopbackByDefault(f.flags)
	if len(unset) > 0 && slices.ContainsFunc(others, func(address string) bool { return !isLoopback(hostOf(address)) }) {
		log.Warn("clients and tools on other machines cannot reach this node, because it listens only on loopback by default", "advice", "set "+openingArguments(unset))
	}
}

// defineAllowHost defines the flag for the further names of a server.
func defineAllowHost(flags *pflag.FlagSet, names *[]string) {
	flags.StringSliceVar(names, "allow-host", nil, "public host `name`, besides the server's own, under which HTTP is served without credentials; may be repeated")
}

// checkHostNames validates the values of a flag such as --allow-host.
func checkHostNames(flag string, names []string) error {
	for _, name := range names {
		if name == "" || strings.ContainsAny(name, ":/* ") {
			return fmt.Errorf("%s is %q; it must be a host name without a port or wildcard", flag, name)
		}
	}
	return nil
}
