package command

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"pestle/internal/cli"
)

// nsqdArguments has every flag of nsqd 1.3.0 except -config and -version, with a value that
// nsqd accepts.
const nsqdArguments = `-auth-http-address=127.0.0.1:4181 -broadcast-address=queue-1 -broadcast-http-port=14151
-broadcast-tcp-port=14150 -data-path=/var/lib/nsq -deflate=false -e2e-processing-latency-percentile=1.0,0.99
-e2e-processing-latency-window-time=5m -http-address=127.0.0.1:4151 -http-client-connect-timeout=1s
-http-client-request-timeout=3s -https-address=127.0.0.1:4152 -log-level=INFO -log-prefix=[queue]
-lookupd-tcp-address=127.0.0.1:4160 -max-body-size=5123840 -max-bytes-per-file=1048576 -max-channel-consumers=8
-max-deflate-level=9 -max-heartbeat-interval=2m -max-msg-size=1024768 -max-msg-timeout=1h -max-output-buffer-size=131072
-max-output-buffer-timeout=1s -max-rdy-count=100 -max-req-timeout=24h -mem-queue-size=0 -min-output-buffer-timeout=1ms
-msg-timeout=30s -node-id=813 -output-buffer-timeout=100ms -queue-scan-selection-count=100 -queue-scan-worker-pool-max=8
-snappy -statsd-address=127.0.0.1:8125 -statsd-exclude-ephemeral -statsd-interval=10s -statsd-mem-stats=false
-statsd-prefix=queue.%s -statsd-udp-packet-size=1400 -sync-every=1 -sync-timeout=1s -tcp-address=127.0.0.1:4150
-tls-cert=server.pem -tls-client-auth-policy=require-verify -tls-key=server.key -tls-min-version=tls1.2
-tls-required=tcp-https -tls-root-ca-file=ca.pem -worker-id -verbose`

// printedSettings runs --print-config and returns its output without the log, and the same
// without comments.
func printedSettings(t *testing.T, args ...string) (file, values string) {
	t.Helper()
	out := wantCommand(t, cli.ExitPass, "", append([]string{"broker", "--print-config"}, args...)...)
	file = regexp.MustCompile(`(?m)^time=.*\n`).ReplaceAllString(out, "")
	return file, regexp.MustCompile(`(?m)^#.*\n|  # from .*`).ReplaceAllString(file, "")
}

func TestEveryNSQDFlagWorksAsArgumentKeyAndVariable(t *testing.T) {
	args := strings.Fields(nsqdArguments)
	file, want := printedSettings(t, args...)
	if got := strings.Count(want, " = "); got != len(args) || len(args)+2 != 53 {
		t.Fatalf("%d of %d flags were set:\n%s", got, len(args), want)
	}
	if _, got := printedSettings(t, "-config", configFile(t, file)); got != want {
		t.Errorf("the printed file gives:\n%s\nwant:\n%s", got, want)
	}
	for _, arg := range args {
		name, value, hasValue := strings.Cut(arg[1:], "=")
		if !hasValue {
			value = "true"
		}
		t.Setenv("PESTLE_"+strings.ToUpper(strings.ReplaceAll(name, "-", "_")), value)
	}
	if _, got := printedSettings(t); got != want {
		t.Errorf("the environment gives:\n%s\nwant:\n%s", got, want)
	}
	wantCommand(t, cli.ExitPass, "compatible with nsqd v1.3.0\n", "broker", "-version")
}

func TestNSQDsExampleFileIsAccepted(t *testing.T) {
	_, got := printedSettings(t, "-config=testdata/nsqd.cfg")
	for _, want := range []string{`nsqlookupd_tcp_addresses = ["127.0.0.1:4160"]`, "percentiles = [1.0, 0.99, 0.95]", `max_output_buffer_timeout = "1s"`} {
		if !strings.Contains(got, want) {
			t.Errorf("%s is missing in:\n%s", want, got)
		}
	}
}

// The defaults that --print-config comments out must be valid settings too.
func TestPrintedDefaultsCanBeUncommented(t *testing.T) {
	file, _ := printedSettings(t)
	if _, got := printedSettings(t, "--config", configFile(t, strings.ReplaceAll(file, "\n# ", "\n"))); !strings.Contains(got, "max_rdy_count = 2500\n") {
		t.Errorf("the defaults were not set:\n%s", got)
	}
}

func TestStaticEveryNSQDFlagIsDocumented(t *testing.T) {
	page, err := os.ReadFile("../../docs/broker/start.md")
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(page), "\n## The flags of nsqd\n")
	honoured, ineffective, _ := strings.Cut(table, "\n### Accepted without effect\n")
	for _, arg := range append(strings.Fields(nsqdArguments), "-config", "-version") {
		name, _, _ := strings.Cut(arg[1:], "=")
		section := honoured
		for _, flag := range ineffectiveFlags {
			if flag.name == name {
				section = ineffective
			}
		}
		if !strings.Contains(section, "`--"+name+"`") {
			t.Errorf("start.md does not list --%s in the right table", name)
		}
	}
}

func TestMisspeltFlagGetsASuggestion(t *testing.T) {
	wantCommand(t, cli.ExitUsage, `unknown flag: --tcp-adress (did you mean "--tcp-address"?)`, "broker", "-tcp-adress", ":1") //nolint:misspell // the typo is the input
	wantCommand(t, cli.ExitUsage, `unknown flag: --http-adress (did you mean "--http-address"?)`, "broker", "-http-adress=:1") //nolint:misspell // the typo is the input
}
