package command

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pestle/internal/cli"
)

func TestListenAddresses(t *testing.T) {
	file := filepath.Join(t.TempDir(), "pestled.toml")
	if err := os.WriteFile(file, []byte(`http_address = "127.0.0.1:5151"`), 0o600); err != nil {
		t.Fatal(err)
	}
	const (
		wide    = " --tcp-address=0.0.0.0:4150 --http-address=0.0.0.0:4151"
		rules   = "broker --access-file=list --cluster=1="
		peerTLS = " --peer-tls-cert=a --peer-tls-key=b --peer-tls-ca-file=c"
	)
	for _, c := range []struct {
		defaultHost, args string
		code              int
		want              string
	}{
		{"", "broker", cli.ExitPass, `tcp_address = "127.0.0.1:4150"`},
		{"", "broker", cli.ExitPass, `http_address = "127.0.0.1:4151"`},
		{"", "broker --tcp-address=:4150", cli.ExitPass, `https_address = "127.0.0.1:4152"`},
		{"", "broker" + wide, cli.ExitPass, `https_address = "0.0.0.0:4152"`},
		{"", "broker --http-address=[::1]:1", cli.ExitPass, `https_address = "[::1]:4152"`},
		{"", "broker --https-address=127.0.0.1:4152" + wide, cli.ExitPass, `https_address = "127.0.0.1:4152"`},
		{"", "lookupd", cli.ExitPass, `tcp_address = "127.0.0.1:4160"`},
		{"", "lookupd", cli.ExitPass, `http_address = "127.0.0.1:4161"`},

		{"0.0.0.0", "broker --broadcast-address=mq.example", cli.ExitPass, `https_address = "0.0.0.0:4152"`},
		{"0.0.0.0", "broker --tcp-address=127.0.0.1:1", cli.ExitPass, `tcp_address = "127.0.0.1:1"`},
		{"0.0.0.0", "broker --config=FILE", cli.ExitPass, `http_address = "127.0.0.1:5151"`},
		{"::", "lookupd", cli.ExitPass, `tcp_address = "[::]:4160"`},
		{"0.0.0.0", "admin", cli.ExitPass, `http_address = "127.0.0.1:4171"`},
		{"0.0.0.0:4150", "broker", cli.ExitUsage, "PESTLE_DEFAULT_HOST"},

		{"", "broker --broadcast-address=mq.example", cli.ExitUsage, "set --tcp-address=0.0.0.0:4150 and --http-address=0.0.0.0:4151"},
		{"", "broker --broadcast-address=192.0.2.1 --tcp-address=:4150", cli.ExitUsage, "set --http-address=0.0.0.0:4151,"},
		{"", "lookupd --broadcast-address=mq.example", cli.ExitUsage, "set --tcp-address=0.0.0.0:4160 and --http-address=0.0.0.0:4161"},
		{"", "broker --broadcast-address=mq.example" + wide, cli.ExitPass, "mq.example"},
		{"", "broker --broadcast-address=proxy.example --tcp-address=127.0.0.1:4150 --config=FILE", cli.ExitPass, "proxy.example"},
		{"", "broker --broadcast-address=localhost", cli.ExitPass, "localhost"},

		{"", rules + "192.0.2.1:4160", cli.ExitUsage, "set --peer-tls-cert"},
		{"", rules + "mq1:4160", cli.ExitUsage, "set --peer-tls-cert"},
		{"", rules + "127.0.0.1:4160 --peer-address=:4160", cli.ExitUsage, "set --peer-tls-cert"},
		{"", "broker --auth-http-address=a:1 --cluster=1=mq1:4160", cli.ExitUsage, "set --peer-tls-cert"},
		{"", rules + "mq1:4160 --peer-tls-mode=accept" + peerTLS, cli.ExitUsage, "set --peer-tls-mode=require"},
		{"", rules + "mq1:4160 --peer-tls-mode=dial" + peerTLS, cli.ExitUsage, "set --peer-tls-mode=require"},
		{"", rules + "mq1:4160" + peerTLS, cli.ExitPass, "mq1"},
		{"", rules + "127.0.0.2:4160", cli.ExitPass, "127.0.0.2"},
		{"", "broker --cluster=1=mq1:4160", cli.ExitPass, "mq1"},
	} {
		t.Setenv("PESTLE_DEFAULT_HOST", c.defaultHost)
		args := append(strings.Fields(c.args), "--print-config")
		for i := range args {
			args[i] = strings.Replace(args[i], "FILE", file, 1)
		}
		if code, out := executeLine(t, args...); code != c.code || !strings.Contains(out, c.want) {
			t.Errorf("%s with the default host %q: exit code %d, and\n%s\nwant %d and %s", c.args, c.defaultHost, code, out, c.code, c.want)
		}
	}
}

func TestANodeOnLoopbackAmongOtherMachinesWarns(t *testing.T) {
	for args, want := range map[string]bool{
		"--cluster=1=mq1:4160":                                 true,
		"--lookupd-tcp-address=lookup:4160":                    true,
		"--cluster=1=127.0.0.1:4160":                           false,
		"--cluster=1=mq1:1 --tcp-address=:2 --http-address=:3": false,
	} {
		f, _, err := parseBroker(strings.Fields(args)...)
		if err != nil {
			t.Fatal(err)
		}
		cfg, err := f.config()
		var log strings.Builder
		f.warnIfOutOfReach(cfg.Cluster, slog.New(slog.NewTextHandler(&log, nil)))
		if err != nil || strings.Contains(log.String(), "--tcp-address=0.0.0.0:4150") != want {
			t.Errorf("%s: error %v, log %q", args, err, &log)
		}
	}
}
