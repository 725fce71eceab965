package nsq

import (
	"context"
	"errors"
	"net"
	"strconv"
	"time"

	"pestle/systems"
	"pestle/systems/internal/web"
	"pestle/systems/target"
	"pestle/workload"
)

// LookupdName is the name of the directory with which brokers register.
const LookupdName = "lookupd"

var _ systems.Discoverable = System{}

// Directories implements systems.Discoverable. nsqd retries a failed registration with its
// next ping, after 15 s, and nsqlookupd waits five minutes for a silent broker.
func (System) Directories(_ string, nodes []systems.Node) []systems.Directory {
	_, http := lookupdOf(nodes[0].TCP)
	return []systems.Directory{{
		Node: systems.Node{Name: LookupdName, Endpoints: systems.Endpoints{Call: http}},
		Join: 20 * time.Second, Exited: 5 * time.Second, Silent: 5 * time.Minute,
	}}
}

// List implements systems.Discoverable. It asks for all brokers, because an nsqd has a topic
// only after the first publish to it.
func (System) List(ctx context.Context, d systems.Directory, _ string) ([]string, error) {
	return producers(ctx, d.Node, "/nodes", nil)
}

// Lookup returns the client addresses of the brokers that a directory lists for a topic. The
// error is systems.ErrRefused if the directory does not know the topic.
func Lookup(ctx context.Context, directory systems.Node, topic string) ([]string, error) {
	return producers(ctx, directory, "/lookup", map[string]string{"topic": topic})
}

func producers(ctx context.Context, directory systems.Node, path string, query map[string]string) (addresses []string, err error) {
	var found struct {
		Producers []struct {
			Host string `json:"broadcast_address"`
			Port int    `json:"tcp_port"`
		} `json:"producers"`
	}
	err = web.Get(ctx, directory, path, query, &found)
	for _, p := range found.Producers {
		addresses = append(addresses, net.JoinHostPort(p.Host, strconv.Itoa(p.Port)))
	}
	return addresses, err
}

// directoriesOf returns the HTTP addresses at which a client looks up brokers, or nil if it
// connects to all of them.
func directoriesOf(config workload.ClientConfig) (addresses []string, err error) {
	switch {
	case config.Channel == "":
	case config.Discovery == target.LookupdDiscovery:
		_, http := lookupdOf(config.Brokers[0].Address)
		addresses = []string{http}
	case config.Discovery == target.BuiltInDiscovery:
		for _, b := range config.Brokers {
			http, failed := httpOf(b.Address)
			addresses, err = append(addresses, http), errors.Join(err, failed)
		}
	}
	return addresses, err
}

// lookupEvery is the pause between two lookups of Pestle's own consumer.
const lookupEvery = 200 * time.Millisecond

// discovering is a consumer that connects only to the brokers that a directory lists.
type discovering struct {
	workload.Client
	cancel context.CancelFunc
}

// discover asks the directories in turn for a topic's brokers, and passes their addresses to
// listed, until the returned client is stopped.
func discover(c workload.Client, directories []string, topic string, listed func(addresses []string)) workload.Client {
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		for turn := 0; ctx.Err() == nil; turn++ {
			directory := systems.Node{Endpoints: systems.Endpoints{Call: directories[turn%len(directories)]}}
			if addresses, err := Lookup(ctx, directory, topic); err == nil {
				listed(addresses)
			}
			time.Sleep(lookupEvery)
		}
	}()
	return discovering{c, cancel}
}

// Stop implements workload.Client.
func (d discovering) Stop() {
	d.cancel()
	d.Client.Stop()
}
