package client

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"slices"
	"time"
)

// Config says how to reach the brokers. It needs either Addresses or Clusters. For every other
// field, the zero value selects the default.
type Config struct {
	// Addresses lists the TCP addresses (host:port) of the nodes of one cluster.
	Addresses []string
	// Clusters lists the addresses of several clusters by name. The names decide which cluster
	// stores a key, so all publishers must use the same ones. Each nsqd is a cluster of its own.
	Clusters map[string][]string

	TLS   *tls.Config // if it is not nil, the client never connects without TLS
	Token string      // the access token, or the secret for nsqd's AUTH; see also Client.SetToken

	// ClientID names the client in the broker's statistics, and must differ between processes.
	// The default is the host name with a random suffix.
	ClientID string

	// MessageTimeout is the length of a lease, at least 1 s. The default is the broker's.
	MessageTimeout time.Duration
	// MaxInFlightBytes stops the deliveries to a subscription while it holds that many bytes.
	// The default is no limit.
	MaxInFlightBytes int

	// MaxPending and MaxPendingBytes limit the publishes that have no result yet. The defaults
	// are 1,024 and 32 MiB of bodies and headers. An empty buffer takes any message. One topic gets
	// up to four fifths of the bytes, and while the broker refuses it, its publishes do not count
	// toward MaxPending for other topics.
	MaxPending, MaxPendingBytes int

	Heartbeat       time.Duration // a node that is silent for twice this time has failed; at least 1 s, and 5 s by default
	DialTimeout     time.Duration // limits connecting to one node, with TLS and AUTH; 5 s by default
	MaxBackoff      time.Duration // the longest wait after all nodes of a cluster have failed; 30 s by default
	ShutdownTimeout time.Duration // limits the wait for handlers, and that for publishes; 30 s by default

	// Dial opens a socket. The default is that of net.Dialer.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// Log receives warnings about lost connections and failed handlers. The default is slog.Default().
	Log *slog.Logger
	// OnState is called when a connection changes its state. It must not block, and calls for
	// different connections can overlap.
	OnState func(StateChange)

	hostname string
}

// complete validates the configuration, fills in the defaults and moves Addresses into Clusters.
func (cfg *Config) complete() error {
	switch {
	case (len(cfg.Addresses) == 0) == (len(cfg.Clusters) == 0):
		return errors.New("set either Addresses or Clusters")
	case cfg.Heartbeat != 0 && cfg.Heartbeat < time.Second:
		return fmt.Errorf("the Heartbeat is %v; it must be at least 1s", cfg.Heartbeat)
	case cfg.MessageTimeout != 0 && cfg.MessageTimeout < time.Second:
		return fmt.Errorf("the MessageTimeout is %v; it must be at least 1s", cfg.MessageTimeout)
	case min(cfg.DialTimeout, cfg.MaxBackoff, cfg.ShutdownTimeout) < 0:
		return errors.New("DialTimeout, MaxBackoff and ShutdownTimeout must not be negative")
	case min(cfg.MaxInFlightBytes, cfg.MaxPending, cfg.MaxPendingBytes) < 0:
		return errors.New("MaxInFlightBytes, MaxPending and MaxPendingBytes must not be negative")
	}
	cfg.hostname, _ = os.Hostname() // without one, the broker shows the client's address
	cfg.ClientID = cmp.Or(cfg.ClientID, cfg.hostname+"-"+rand.Text()[:8])
	cfg.MaxPending, cfg.MaxPendingBytes = cmp.Or(cfg.MaxPending, 1024), cmp.Or(cfg.MaxPendingBytes, 32<<20)
	cfg.Heartbeat, cfg.DialTimeout = cmp.Or(cfg.Heartbeat, 5*time.Second), cmp.Or(cfg.DialTimeout, 5*time.Second)
	cfg.MaxBackoff, cfg.ShutdownTimeout = cmp.Or(cfg.MaxBackoff, 30*time.Second), cmp.Or(cfg.ShutdownTimeout, 30*time.Second)
	cfg.Log = cmp.Or(cfg.Log, slog.Default())
	if cfg.Dial == nil {
		cfg.Dial = new(net.Dialer).DialContext
	}
	return cfg.copyClusters()
}

func (cfg *Config) copyClusters() error {
	given := cfg.Clusters
	if len(given) == 0 {
		given = map[string][]string{"": cfg.Addresses}
	}
	cfg.Clusters = map[string][]string{}
	for name, addresses := range given {
		if len(addresses) == 0 {
			return fmt.Errorf("the cluster %q has no address", name)
		}
		for _, address := range addresses {
			if _, port, err := net.SplitHostPort(address); err != nil || port == "" || port[0] == '/' {
				return fmt.Errorf("the address %q must have the form host:port, such as 127.0.0.1:4150", address)
			}
		}
		cfg.Clusters[name] = slices.Clone(addresses)
	}
	return nil
}

// silence returns the time without any input after which a connection has failed.
func (cfg *Config) silence() time.Duration { return 2 * cfg.Heartbeat }
