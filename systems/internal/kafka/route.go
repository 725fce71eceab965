package kafka

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"

	"pestle/systems/internal/secure"
	"pestle/systems/target"
	"pestle/workload"
)

// route maps the addresses that brokers advertise to the addresses that a client must dial.
// Without brokers, it dials every address unchanged.
type route struct {
	brokers  []workload.Broker
	auth     *target.Auth
	external bool // the brokers may be of any release, or another implementation
}

// through returns the route of a client.
func (s *System) through(brokers []workload.Broker) route {
	return route{brokers, s.Auth, len(s.Running) > 0}
}

// direct returns the route of the harness.
func (s *System) direct() route {
	var brokers []workload.Broker
	if s.InProject() && s.cluster != nil {
		for _, n := range s.cluster.Site().Nodes {
			brokers = append(brokers, workload.Broker{Name: n.Name, Address: n.TCP, Known: n.Advertised()})
		}
	}
	return s.through(brokers)
}

// dial returns a connection that is logged in.
func (r route) dial(ctx context.Context, network, address string) (net.Conn, error) {
	broker := workload.Broker{Address: address}
	if i := slices.IndexFunc(r.brokers, func(b workload.Broker) bool { return b.Known == address || b.Address == address }); i >= 0 {
		broker = r.brokers[i]
	} else if len(r.brokers) > 0 {
		return nil, fmt.Errorf("the cluster advertises a broker at %s, which the scenario does not list", address)
	}
	ctx, cancel := context.WithTimeout(ctx, r.timeout())
	defer cancel()
	to := secure.Broker(broker, r.auth)
	conn, err := to.Dial(ctx)
	if err != nil {
		return nil, err
	}
	conn = listedConn{conn, listedAddress(broker.Address)}
	if to.User == "" {
		return conn, nil
	}
	if err := logIn(ctx, conn, to); err != nil {
		conn.Close()
		return nil, &net.OpError{Op: "dial", Net: network, Addr: conn.RemoteAddr(), Err: err}
	}
	return conn, nil
}

// listedConn is a connection that names its peer as the route does. kafka-go identifies a broker by
// that address, and the route does not know the IP address behind a host name.
type listedConn struct {
	net.Conn
	peer listedAddress
}

func (c listedConn) RemoteAddr() net.Addr { return c.peer }

// listedAddress is a host and a port.
type listedAddress string

func (listedAddress) Network() string  { return "tcp" }
func (a listedAddress) String() string { return string(a) }

// timeout returns the limit of one dial.
func (r route) timeout() time.Duration {
	if r.auth != nil {
		return loginTimeout
	}
	return dialTimeout
}

func (r route) dialer() *kafka.Dialer { return &kafka.Dialer{Timeout: r.timeout(), DialFunc: r.dial} }

// clientOptions returns the options of a franz-go client that follows the route, and notices
// failures about as soon as Pestle's other clients.
func (r route) clientOptions(name string) []kgo.Opt {
	return []kgo.Opt{
		kgo.ClientID(name), kgo.SeedBrokers(addresses(r.brokers)...), kgo.Dialer(r.dial), kgo.DisableClientMetrics(),
		kgo.RequestTimeoutOverhead(requestTimeout), kgo.RetryBackoffFn(func(int) time.Duration { return joinPause }),
		kgo.MetadataMinAge(metadataTTL), kgo.MetadataMaxAge(10 * metadataTTL), kgo.FetchMaxWait(fetchWait),
	}
}

// nameOf returns the broker's name for use in events, or its address if the route does not
// list it.
func (r route) nameOf(b kafka.Broker) string { return r.nameAt(addressOf(b)) }

// nameAt is nameOf for the broker that advertises an address.
func (r route) nameAt(address string) string {
	for _, known := range r.brokers {
		if known.Address == address || known.Known == address {
			return known.Name
		}
	}
	return address
}

// addressOf returns a broker's advertised host:port.
func addressOf(b kafka.Broker) string { return net.JoinHostPort(b.Host, strconv.Itoa(b.Port)) }
