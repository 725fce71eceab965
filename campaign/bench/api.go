package bench

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"pestle/internal/brokerapi"
	"pestle/internal/direct"
)

// callWithin limits one request. A broker gives up on a request after 5 s.
const callWithin = 10 * time.Second

// api makes requests of the brokers' HTTP API.
type api struct{ client *http.Client }

// plain uses neither TLS nor a token.
var plain = api{direct.Client(0)}

// at returns a client for the broker at an HTTP address.
func (a api) at(address string) brokerapi.Client {
	client := *a.client
	client.Timeout = callWithin
	return brokerapi.Client{Address: address, Send: client.Do}
}

// leaderOf returns the index of the broker that leads the topic, creating the topic if
// necessary.
func (a api) leaderOf(ctx context.Context, brokers []Broker, topic string) (int, error) {
	if err := a.at(brokers[0].HTTP).Post(ctx, "/topic/create", url.Values{"topic": {topic}}, nil); err != nil {
		return 0, err
	}
	ctx, cancel := context.WithTimeout(ctx, bootWithin)
	defer cancel()
	for {
		for i, b := range brokers {
			leads, err := a.leads(ctx, b, topic)
			if err != nil || leads {
				return i, err
			}
		}
		select {
		case <-time.After(askEvery):
		case <-ctx.Done():
			return 0, fmt.Errorf("topic %s has no leader after %v", topic, bootWithin)
		}
	}
}

func (a api) leads(ctx context.Context, b Broker, topic string) (bool, error) {
	stats, err := a.at(b.HTTP).Stats(ctx, brokerapi.StatsQuery{Topic: topic})
	t, _ := stats.Topic(topic)
	return t.Leads, err
}

// discover returns the brokers at the given HTTP addresses. If there is only one address and
// it belongs to a cluster, it returns all nodes, at the addresses that they advertise.
func (a api) discover(ctx context.Context, addresses []string) (brokers []Broker, err error) {
	for _, address := range addresses {
		var info brokerapi.Info
		if err := a.at(address).Get(ctx, "/info", nil, &info); err != nil {
			return nil, err
		}
		host, _, _ := net.SplitHostPort(address) // the request has succeeded
		brokers = append(brokers, Broker{TCP: net.JoinHostPort(host, strconv.Itoa(info.TCPPort)), HTTP: address})
	}
	var listed struct{ Producers []brokerapi.Info } // they have the same keys for their addresses
	if len(addresses) > 1 || a.at(addresses[0]).Get(ctx, "/nodes", nil, &listed) != nil || len(listed.Producers) < 2 {
		return brokers, nil
	}
	brokers = nil
	for _, n := range listed.Producers {
		b := Broker{TCP: net.JoinHostPort(n.BroadcastAddress, strconv.Itoa(n.TCPPort)), HTTP: net.JoinHostPort(n.BroadcastAddress, strconv.Itoa(n.HTTPPort))}
		if err := a.at(b.HTTP).Get(ctx, "/info", nil, &n); err != nil {
			return nil, fmt.Errorf("a node of the cluster cannot be reached at the address that it advertises; list the addresses of all nodes: %w", err)
		}
		brokers = append(brokers, b)
	}
	return brokers, nil
}

// metricsOf returns a broker's metrics by name. It fails if one of the wanted ones is missing.
func (a api) metricsOf(ctx context.Context, b Broker, wanted ...string) (map[string]*dto.MetricFamily, error) {
	text, err := a.at(b.HTTP).Do(ctx, brokerapi.Request{Method: http.MethodGet, Path: "/metrics"})
	if err != nil {
		return nil, err
	}
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(bytes.NewReader(text))
	if err != nil {
		return nil, fmt.Errorf("read /metrics of %s: %w", b.HTTP, err)
	}
	for _, name := range wanted {
		if len(families[name].GetMetric()) == 0 {
			return nil, fmt.Errorf("/metrics of %s lacks the metric %s", b.HTTP, name)
		}
	}
	return families, nil
}

// usage holds totals of all brokers since they started. Times are in seconds.
type usage struct{ cpu, syncTime, syncs float64 }

func (a api) usageOf(ctx context.Context, brokers []Broker) (u usage, err error) {
	const cpu = "process_cpu_seconds_total"
	for _, b := range brokers {
		families, err := a.metricsOf(ctx, b, cpu, syncMetric)
		if err != nil {
			return u, err
		}
		syncs := families[syncMetric].GetMetric()[0].GetHistogram()
		u.cpu += families[cpu].GetMetric()[0].GetCounter().GetValue()
		u.syncTime += syncs.GetSampleSum()
		u.syncs += float64(syncs.GetSampleCount())
	}
	return u, nil
}
