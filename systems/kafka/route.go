package kafka

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"time"

	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"

	"pestle/workload"
)

// route maps the addresses that brokers advertise to the addresses that a client must dial.
// An empty route dials every address unchanged.
type route []workload.Broker

func (r route) dial(ctx context.Context, network, address string) (net.Conn, error) {
	known := len(r) == 0
	for _, b := range r {
		if b.Known == address {
			address, known = b.Address, true
			break
		}
		known = known || b.Address == address
	}
	if !known {
		return nil, fmt.Errorf("the cluster advertises a broker at %s, which the scenario does not list", address)
	}
	return (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, network, address)
}

func (r route) dialer() *kafka.Dialer { return &kafka.Dialer{Timeout: dialTimeout, DialFunc: r.dial} }

// clientOptions returns the options of a franz-go client that follows the route, and notices
// failures about as soon as Pestle's other clients.
func (r route) clientOptions(name string) []kgo.Opt {
	return []kgo.Opt{
		kgo.ClientID(name), kgo.SeedBrokers(addresses(r)...), kgo.Dialer(r.dial), kgo.DisableClientMetrics(),
		kgo.RequestTimeoutOverhead(requestTimeout), kgo.RetryBackoffFn(func(int) time.Duration { return joinPause }),
		kgo.MetadataMinAge(metadataTTL), kgo.MetadataMaxAge(10 * metadataTTL), kgo.FetchMaxWait(fetchWait),
	}
}

// nameOf returns the broker's name for use in events, or its address if the route does not
// list it.
func (r route) nameOf(b kafka.Broker) string { return r.nameAt(addressOf(b)) }

// nameAt is nameOf for the broker that advertises an address.
func (r route) nameAt(address string) string {
	for _, known := range r {
		if known.Address == address || known.Known == address {
			return known.Name
		}
	}
	return address
}

// addressOf returns a broker's advertised host:port.
func addressOf(b kafka.Broker) string { return net.JoinHostPort(b.Host, strconv.Itoa(b.Port)) }
