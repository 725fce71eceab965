package bench

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"pestle/internal/direct"
)

// callWithin limits one request. A broker gives up on a request after 5 s.
const callWithin = 10 * time.Second

// api makes requests of the brokers' HTTP API.
type api struct{ client *http.Client }

// plain uses neither TLS nor a token.
var plain = api{direct.Client(0)}

// notFound is the error for a response with status 404.
type notFound struct{ error }

// leaderOf returns the index of the broker that leads the topic, creating the topic if
// necessary.
func (a api) leaderOf(ctx context.Context, brokers []Broker, topic string) (int, error) {
	if _, err := a.call(ctx, http.MethodPost, brokers[0].HTTP, "topic/create?topic="+topic); err != nil {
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
	var stats struct {
		Topics []struct {
			Leads bool `json:"leads"`
		} `json:"topics"`
	}
	err := a.get(ctx, b.HTTP, "stats?format=json&topic="+topic, &stats)
	return len(stats.Topics) == 1 && stats.Topics[0].Leads, err
}

// call sends one HTTP request and returns the response body.
func (a api) call(ctx context.Context, method, address, path string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, callWithin)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, method, "http://"+address+"/"+path, http.NoBody)
	if err != nil {
		return nil, err
	}
	answer, err := a.client.Do(request)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(io.LimitReader(answer.Body, 16<<20))
	if err == nil && answer.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s %s: %s: %.200s", method, request.URL, answer.Status, body)
		if answer.StatusCode == http.StatusNotFound {
			err = notFound{err}
		}
	}
	return body, err
}

// discover returns the brokers at the given HTTP addresses. If there is only one address and
// it belongs to a cluster, it returns all nodes, at the addresses that they advertise.
func (a api) discover(ctx context.Context, addresses []string) (brokers []Broker, err error) {
	type node struct {
		Host     string `json:"broadcast_address"`
		TCPPort  int    `json:"tcp_port"`
		HTTPPort int    `json:"http_port"`
	}
	for _, address := range addresses {
		var info node
		if err := a.get(ctx, address, "info", &info); err != nil {
			return nil, err
		}
		host, _, _ := net.SplitHostPort(address) // the request has succeeded
		brokers = append(brokers, Broker{TCP: net.JoinHostPort(host, strconv.Itoa(info.TCPPort)), HTTP: address})
	}
	var listed struct{ Producers []node }
	if len(addresses) > 1 || a.get(ctx, addresses[0], "nodes", &listed) != nil || len(listed.Producers) < 2 {
		return brokers, nil
	}
	brokers = nil
	for _, n := range listed.Producers {
		b := Broker{TCP: net.JoinHostPort(n.Host, strconv.Itoa(n.TCPPort)), HTTP: net.JoinHostPort(n.Host, strconv.Itoa(n.HTTPPort))}
		if err := a.get(ctx, b.HTTP, "info", &n); err != nil {
			return nil, fmt.Errorf("a node of the cluster cannot be reached at the address that it advertises; list the addresses of all nodes: %w", err)
		}
		brokers = append(brokers, b)
	}
	return brokers, nil
}

func (a api) get(ctx context.Context, address, path string, result any) error {
	body, err := a.call(ctx, http.MethodGet, address, path)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(body, result); err != nil {
		return fmt.Errorf("parse /%s of %s: %w; check that this is a broker's HTTP address", path, address, err)
	}
	return nil
}

// metricsOf returns a broker's metrics by name. It fails if one of the wanted ones is missing.
func (a api) metricsOf(ctx context.Context, b Broker, wanted ...string) (map[string]*dto.MetricFamily, error) {
	text, err := a.call(ctx, http.MethodGet, b.HTTP, "metrics")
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
	const cpu, sync = "process_cpu_seconds_total", "pestle_journal_sync_seconds"
	for _, b := range brokers {
		families, err := a.metricsOf(ctx, b, cpu, sync)
		if err != nil {
			return u, err
		}
		syncs := families[sync].GetMetric()[0].GetHistogram()
		u.cpu += families[cpu].GetMetric()[0].GetCounter().GetValue()
		u.syncTime += syncs.GetSampleSum()
		u.syncs += float64(syncs.GetSampleCount())
	}
	return u, nil
}
