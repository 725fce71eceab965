package command

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"pestle/broker/internal/flagsource"
	"pestle/broker/nsq"
	"pestle/internal/cli"
)

// configFile writes a configuration file and returns its path.
func configFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "broker.cfg")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// configuredBroker is `pestle broker`, running in this process.
type configuredBroker struct {
	tcp, http string
	// stop stops the broker and returns its log.
	stop func() string
}

func startConfigured(t *testing.T, args ...string) configuredBroker {
	t.Helper()
	t.Setenv("GOGC", "100") // keeps the broker from tuning this process's garbage collector
	var log bytes.Buffer
	out, stdout := io.Pipe()
	root := rootCommand()
	root.SetOut(stdout)
	root.SetErr(&log)
	args = append([]string{"broker", "-tcp-address=127.0.0.1:0", "-http-address=127.0.0.1:0", "-stop-grace-period=0", "-journal-file-size=524288", "-data-path", t.TempDir()}, args...)
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		if code := cli.Execute(ctx, root, args); code != cli.ExitPass {
			t.Errorf("exit code %d", code)
		}
		_ = stdout.Close() // never fails
	})
	b := configuredBroker{stop: func() string {
		cancel()
		running.Wait()
		return log.String()
	}}
	t.Cleanup(func() { b.stop() })
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatalf("the broker did not start:\n%s", b.stop())
	}
	fields := strings.Fields(line)
	b.tcp, b.http = strings.TrimPrefix(fields[1], "tcp="), strings.TrimPrefix(fields[2], "http=")
	return b
}

// sendCommand opens a connection, sends one command and returns the text of the response.
// The connection stays open until the test ends.
func (b configuredBroker) sendCommand(t *testing.T, command string) string {
	t.Helper()
	conn, err := net.Dial("tcp", b.tcp)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	if _, err := io.WriteString(conn, "  V2"+command); err != nil {
		t.Fatal(err)
	}
	var header [8]byte
	if _, err := io.ReadFull(conn, header[:]); err != nil {
		t.Fatal(err)
	}
	text := make([]byte, int(header[2])<<8+int(header[3])-4)
	if _, err := io.ReadFull(conn, text); err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestSettingsFromEverySourceReachTheBroker(t *testing.T) {
	t.Setenv("PESTLE_MAX_RDY_COUNT", "7")
	t.Setenv("PESTLE_LOG_FORMAT", "json")
	path := configFile(t, "max_rdy_count = 1\nmax_channel_consumers = 2\nmin_output_buffer_timeout = 5\nsync_every = 1\nmsg_timeout = '1s'")
	b := startConfigured(t, "-config", path, "-msg-timeout=9s")
	identify := func(body string) string { return "IDENTIFY\n\x00\x00\x00" + string(rune(len(body))) + body }
	for _, test := range []struct{ command, want string }{
		{identify(`{"feature_negotiation":true}`), `"max_rdy_count":7,`},
		{identify(`{"feature_negotiation":true}`), `"msg_timeout":9000,`},
		{identify(`{"output_buffer_timeout":5}`), "OK"},
		{identify(`{"output_buffer_timeout":4}`), string(nsq.CodeBadBody)},
		{"SUB t c\n", "OK"},
		{"SUB t c\n", "OK"},
		{"SUB t c\n", "E_SUB_FAILED SUB failed consumers for t:c exceeds limit of 2"},
		{"SUB t other\n", "OK"},
	} {
		if got := b.sendCommand(t, test.command); !strings.Contains(got, test.want) {
			t.Errorf("%q: got %q, want %q", test.command, got, test.want)
		}
	}
	log := b.stop()
	wantJSONLines(t, log)
	if want := `"level":"WARN","msg":"flag has no effect","flag":"--sync-every"`; !strings.Contains(log, want) {
		t.Errorf("%s is missing in:\n%s", want, log)
	}
}

func TestConfigEndpoint(t *testing.T) {
	b := startConfigured(t, "-log-level=fatal", "-node-id=7", "-e2e-processing-latency-percentile=0.99", "-broadcast-address=queue-1")
	lookupd, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer lookupd.Close()
	addresses := fmt.Sprintf(`[%q]`, lookupd.Addr())
	for _, test := range []struct{ method, key, body, want string }{
		{"GET", "id", "", "200 7"},
		{"GET", "msg_timeout", "", "200 60000000000"},
		{"GET", "snappy", "", "200 true"},
		{"GET", "broadcast_address", "", "200 queue-1"},
		{"GET", "broadcast_tcp_port", "", "200 " + strings.TrimPrefix(b.tcp, "127.0.0.1:")},
		{"GET", "auth_http_addresses", "", "200 []"},
		{"GET", "mem_queue_size", "", "200 10000"},
		{"GET", "tls_required", "", "200 0"},
		{"GET", "e2e_processing_latency_percentiles", "", "200 [0.99]"},
		{"GET", "log_level", "", "200 5"},
		{"GET", "nothing", "", `400 {"message":"INVALID_OPTION"`},
		{"PUT", "msg_timeout", "1s", `400 {"message":"INVALID_OPTION"`},
		{"PUT", "log_level", "loud", `400 {"message":"INVALID_VALUE"`},
		{"PUT", "log_level", "", `413 {"message":"INVALID_VALUE"`},
		{"PUT", "log_level", "DEBUG\n", "200 1"},
		{"GET", "nsqlookupd_tcp_addresses", "", "200 []"},
		{"PUT", "nsqlookupd_tcp_addresses", "a:1", `400 {"message":"INVALID_VALUE"`},
		{"PUT", "nsqlookupd_tcp_addresses", `["no port"]`, `400 {"message":"INVALID_VALUE"`},
		{"PUT", "nsqlookupd_tcp_addresses", addresses, "200 " + addresses},
	} {
		request, err := http.NewRequestWithContext(t.Context(), test.method, "http://"+b.http+"/config/"+test.key, strings.NewReader(test.body))
		if err != nil {
			t.Fatal(err)
		}
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(response.Body)
		response.Body.Close()
		if got := fmt.Sprintf("%d %s", response.StatusCode, body); err != nil || !strings.HasPrefix(got, test.want) {
			t.Errorf("%s %s %q: got %s (%v), want %s", test.method, test.key, test.body, got, err, test.want)
		}
	}
	registration, err := lookupd.Accept() // the new address is in use
	if err != nil {
		t.Fatal(err)
	}
	registration.Close()
	log := b.stop()
	if strings.Contains(log, `request="GET /config/id"`) || !strings.Contains(log, `request="GET /config/nsqlookupd_tcp_addresses"`) {
		t.Errorf("requests must be logged only after the level was changed:\n%s", log)
	}
}

func wantJSONLines(t *testing.T, log string) {
	t.Helper()
	for line := range strings.Lines(log) {
		if !json.Valid([]byte(line)) {
			t.Errorf("this line of the log is not JSON: %s", line)
		}
	}
}

func TestFailureToStartIsLoggedAsJSON(t *testing.T) {
	wantJSONLines(t, wantCommand(t, cli.ExitHarness, `"msg":"exiting after an error","error":"data directory`,
		"broker", "--log-format=json", "--data-path", filepath.Join(t.TempDir(), "missing")))
}

func TestInvalidSettingNamesItsOrigin(t *testing.T) {
	path := configFile(t, "\ndurability = 'disk'\n")
	wantCommand(t, cli.ExitUsage, "it must be fsync or memory (--durability comes from "+path+":2)", "broker", "--config", path)
	t.Setenv("PESTLE_TCP_ADDRESS", "/run/nsqd.sock")
	wantCommand(t, cli.ExitHarness, "Unix sockets are not supported; give host:port, such as a port on 127.0.0.1 (--tcp-address comes from PESTLE_TCP_ADDRESS)", "broker", "--print-config")
}

func TestPrintConfigRefusesWhatAStartWould(t *testing.T) {
	for flags, want := range map[string]string{
		"--auth-http-address ftp://auth":  "--auth-http-address number 1 must be",
		"--auth-http-request-method put":  "must be get or post",
		"--peer-tls-mode off":             "it must be accept, dial or require",
		"--peer-tls-cert node.pem":        "needs all of",
		"--tls-required tcp-https":        "write --tls-required=tcp-https",
		"-snappy false -max-rdy-count 10": "write --snappy=false",
	} {
		wantCommand(t, cli.ExitUsage, want, append([]string{"broker", "--print-config"}, strings.Fields(flags)...)...)
	}
}

func TestReloadChangesOnlyTheLogLevel(t *testing.T) {
	path := configFile(t, "log_level = 'error'\n")
	f, flags, _ := parseBroker("--config", path)
	loaded, err := flagsource.Load(flags, nil)
	if err != nil || f.log.check() != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		file, want string
		level      int
	}{
		{"log_level = 'loud'", "was not reloaded", 4},
		{"log_level = 'DEBUG'\nmax_rdy_count = 1", "only after a restart\" keys=[max_rdy_count]", 1},
		{"log_level = warn", "broker.cfg:1: the file is not valid TOML", 1},
		{"# no settings", "log_level=info", 2},
	} {
		if err := os.WriteFile(path, []byte(test.file), 0o600); err != nil {
			t.Fatal(err)
		}
		var log strings.Builder
		f.reload(loaded, f.log.logger(&log))
		if got := f.log.level.number(); got != test.level || !strings.Contains(log.String(), test.want) {
			t.Errorf("%q: level %d, want %d and %q in:\n%s", test.file, got, test.level, test.want, &log)
		}
	}
}
