package compat

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"strconv"
	"strings"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
)

// brokerCommand starts a broker on the current directory, with small journal files.
const brokerCommand = "broker --data-path . --tcp-address 127.0.0.1:0 --http-address 127.0.0.1:0 --journal-file-size 1048576"

// brokerRequests are HTTP requests that are sent in order. They leave three messages
// ("one", "two" and "three") in the channel "waiting" of the topic "kept".
var brokerRequests = []string{
	"GET /ping",
	"POST /topic/create?topic=kept",
	"POST /channel/create?topic=kept&channel=waiting",
	"POST /pub?topic=kept one",
	"POST /mpub?topic=kept two,three",
	"POST /topic/create?topic=other",
	"POST /channel/create?topic=other&channel=c",
	"POST /pub?topic=other&defer=1000 later",
	"POST /channel/pause?topic=other&channel=c",
	"POST /channel/unpause?topic=other&channel=c",
	"POST /channel/empty?topic=other&channel=c",
	"POST /channel/delete?topic=other&channel=c",
	"POST /topic/pause?topic=other",
	"POST /topic/unpause?topic=other",
	"POST /topic/empty?topic=other",
	"POST /topic/delete?topic=other",
	"GET /healthz",
	"GET /info",
	"GET /stats",
	"GET /stats?format=json",
	"GET /stats?format=json&topic=kept&channel=waiting",
	"GET /log?topic=kept",
	"GET /log?topic=kept&format=text",
	"GET /cluster",
	"GET /metrics",
	"GET /debug/pprof/",
	"GET /debug/pprof/heap",
	"POST /cluster/transfer",
	"POST /cluster/drain",
	"POST /cluster/replace",
	"GET /pub?topic=kept",
	"POST /pub body",
	"POST /pub?topic=kept",
	"POST /pub?topic=no*name body",
	"POST /channel/pause?topic=missing&channel=c",
	"POST /channel/pause?topic=kept&channel=missing",
	"GET /no-such-route",

	"POST /topic/create?topic=split&partitions=2",
	"POST /channel/create?topic=split&channel=c",
	"POST /channel/policy?topic=split&channel=c {}",
	`POST /topic/retention?topic=split {"max_age":"1h"}`,
	"POST /pub?topic=split&key=k&header=a:b&format=json keyed",
	"POST /mpub?topic=split&delay=1h&format=json later",
	"POST /channel/publish?topic=split&channel=c private",
	"GET /stats?format=json&topic=split",
	"GET /channel/peek?topic=split&channel=c",
	"POST /channel/seek?topic=split&channel=c&to=earliest",
	"POST /channel/redrive?topic=split&channel=c",
	`POST /channel/policy?topic=split&channel=c {"max_attempts":-1}`,
	"POST /topic/create?topic=split&partitions=3",
	"POST /message/cancel?topic=split&id=ffffffffffffffff",
	"GET /whoami",
	"GET /lookup?topic=split",
	"GET /topics",
	"GET /channels?topic=split",
	"GET /nodes",

	"GET /livez",
	"GET /readyz",
	"GET /can-stop",
	"GET /access",
	"POST /topic/grow?topic=split&partitions=4",
	"POST /topic/grow?topic=split&partitions=1",
	`POST /topic/deduplication?topic=split {"window":"1h"}`,
	"GET /channel/seek?topic=split&channel=c&to=earliest",
	`POST /publish?topic=pulled [{"body":"one"}]`,
	"POST /channel/pull?topic=pulled&channel=c&wait=20s",
	"POST /channel/pull?topic=pulled&channel=c&no_such=parameter",
	"POST /channel/answer?topic=pulled&channel=c []",
}

// brokerCommands are run against the broker after brokerRequests, each with --json. Their exit
// codes and JSON fields are recorded.
var brokerCommands = []string{
	"cluster status",
	"cluster upgrade",
	"topic list",
	"topic retention split",
	"channel list split",
	"channel policy split c",
	"message publish split body",
	"message peek split c",
	"topic pause missing",
	"topic grow split --partitions 5",
	"topic deduplication split",
	"cluster ready",
}

// addBroker starts a broker and records its HTTP routes, metrics and TCP responses. The
// broker's data stays in dir.
func (f Facts) addBroker(p Program, dir string) (err error) {
	if err = os.Mkdir(dir, 0o755); err != nil {
		return err
	}
	s, err := p.start(dir, brokerCommand)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.stop()) }()
	// Connect a consumer first, so that /stats includes the per-client fields.
	c, err := subscribe(s.tcp, "idle", "c", false)
	if err != nil {
		return err
	}
	defer c.Close()
	errs := []error{f.addFields("IDENTIFY", c.identity)}
	for _, line := range brokerRequests {
		errs = append(errs, f.addRoute(s, line))
	}
	for _, line := range brokerCommands {
		out := p.Run(dir, line+" --json --http "+s.http)
		if f["exit pestle "+line+" --json"] = strconv.Itoa(out.Code); out.Code == 0 {
			errs = append(errs, f.addFields("pestle "+line, out.JSON()))
		}
	}
	return errors.Join(errs...)
}

func (f Facts) addRoute(s *server, line string) error {
	status, body, err := s.request(line)
	if err != nil {
		return err
	}
	answer := strconv.Itoa(status)
	var refusal struct{ Message string }
	if json.Unmarshal(body, &refusal) == nil {
		code, _, _ := strings.Cut(refusal.Message, " ") // keep only the error code, not the explanation after it
		answer = strings.TrimSpace(answer + " " + code)
		err = f.addFields(line, body)
	} else if line == "GET /metrics" {
		err = f.addMetrics(body)
	}
	f["route broker "+line] = answer
	return err
}

// addMetrics records the name, type and labels of each metric.
func (f Facts) addMetrics(text []byte) error {
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(bytes.NewReader(text))
	for name, family := range families {
		if strings.HasPrefix(name, "go_") || strings.HasPrefix(name, "process_") {
			continue // these depend on the Go release and the operating system
		}
		f["metric "+name] = family.GetType().String()
		for _, metric := range family.GetMetric() {
			for _, label := range metric.GetLabel() {
				f["metric "+name+" label "+label.GetName()] = present
			}
		}
	}
	return err
}
