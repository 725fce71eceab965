package command

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"pestle/broker/internal/flagsource"
	"pestle/broker/nsq"
	"pestle/broker/server"
	"pestle/broker/step"
	"pestle/internal/buildinfo"
	"pestle/internal/cli"
)

// brokerFlags holds the flags of `pestle broker`: the nsqd flags that apply to this broker,
// and a few Pestle-specific ones.
type brokerFlags struct {
	tcp, http, broadcast, data string
	allowHosts                 []string
	durability                 string
	plant                      string
	dieWithStdin               bool
	autoTopics, autoChannels   bool
	maxConnections             int
	stopGrace                  time.Duration

	clusterFlags
	sizeFlags
	log       logFlags
	nsqd      nsqdFlags
	settings  settingsFlags
	discovery discoveryFlags
	machine   Machine
	peerTLS   peerTLSFlags
	transport transportFlags
	stats     statsFlags
	access    accessFlags
	ui        uiFlags

	flags      *pflag.FlagSet     // set by define
	statistics server.StatsConfig // set by config

	msgTimeout, maxMsgTimeout, maxReqTimeout, maxHeartbeat time.Duration
	maxMsgSize, maxBodySize, maxReady                      int64
}

func brokerCommand(machine Machine) *cobra.Command {
	f := brokerFlags{machine: machine}
	cmd := &cobra.Command{
		Use:   "broker",
		Short: "Run a durable message broker that speaks NSQ's protocol",
		Long: `Run a broker for NSQ clients. A message is acknowledged only after it is synced
to disk, so acknowledged messages survive a crash.

Flags have the same names and syntax as in nsqd: one or two dashes, and the value
after = or as the next argument. Each flag can also be set by a variable such
as PESTLE_MAX_RDY_COUNT, or by a key such as max_rdy_count in the --config file.
The flags of nsqd that are not listed below are accepted and have no effect.
When the broker is ready, it prints:
  listening tcp=127.0.0.1:4150 http=127.0.0.1:4151

Unlike nsqd, it listens only on loopback by default. For clients on other
machines, set --tcp-address=0.0.0.0:4150 and --http-address=0.0.0.0:4151, and
protect the ports with --access-file (see pestle token --help).

With --cluster, the broker is one node of a cluster, and a message is
acknowledged once a majority of the nodes have it on disk. A cluster of three
tolerates the loss of one node, and a cluster of five the loss of two. Producers
can publish to any node; consumers should connect to all nodes. The nodes
communicate through their peer addresses. Protect those with --peer-tls-cert (see
pestle certs create --help), which a node with access rules requires. See
pestle cluster --help to inspect or change a cluster.

A data directory of an earlier release is migrated at startup if necessary. The
directory of a newer release, or of nsqd, is refused and left unchanged.

SIGTERM or Ctrl-C stops the broker gracefully. A second signal stops it
immediately. SIGHUP reloads the certificates, and the log level in the file.

Exit codes: 0 stopped gracefully; 1 stopped to protect the data, for example
after a failed sync; 2 could not start; 64 usage error.`,
		Example: `  pestle broker --data-path /var/lib/pestle
  pestle broker -data-path=/tmp/data -tcp-address 127.0.0.1:0 -http-address 127.0.0.1:0
  pestle broker --data-path /tmp/data --durability memory   # loses acknowledged messages in a crash
  pestle broker --config /etc/nsqd.cfg --print-config       # check a file and show the result

  # three nodes on one machine
  mkdir -p /tmp/n1 /tmp/n2 /tmp/n3
  nodes=1=127.0.0.1:4160,2=127.0.0.1:4260,3=127.0.0.1:4360
  pestle broker --node-id 1 --cluster $nodes --data-path /tmp/n1 --tcp-address 127.0.0.1:4150 --http-address 127.0.0.1:4151 &
  pestle broker --node-id 2 --cluster $nodes --data-path /tmp/n2 --tcp-address 127.0.0.1:4250 --http-address 127.0.0.1:4251 &
  pestle broker --node-id 3 --cluster $nodes --data-path /tmp/n3 --tcp-address 127.0.0.1:4350 --http-address 127.0.0.1:4351 &

  # replace the lost node 3 with a new node, whose ID must never have been used
  pestle broker --node-id 4 --join --cluster 1=127.0.0.1:4160,2=127.0.0.1:4260 --peer-address 127.0.0.1:4460 \
    --data-path /tmp/n4 --tcp-address 127.0.0.1:4450 --http-address 127.0.0.1:4451 &
  pestle cluster replace 3 --new 4 --address 127.0.0.1:4460 --http 127.0.0.1:4151`,
		DisableFlagParsing: true, // pflag cannot parse nsqd's single-dash flags, so RunE parses them
	}
	f.define(cmd.Flags())
	cmd.AddCommand(backupCommand(), verifyBackupCommand(), restoreCommand(), salvageCommand())
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := cmd.Flags().Parse(normalizeDashes(cmd.Flags(), args)); err != nil {
			if errors.Is(err, pflag.ErrHelp) {
				return cmd.Help()
			}
			return fmt.Errorf("%w; see %s --help", explainUnknownFlag(cmd.Flags(), args, err), cmd.CommandPath())
		}
		if wantHelp, _ := cmd.Flags().GetBool("help"); wantHelp {
			return cmd.Help()
		}
		if err := checkSwitchValues(cmd.Flags(), args); err != nil {
			return err
		}
		if err := cobra.NoArgs(cmd, cmd.Flags().Args()); err != nil {
			return err
		}
		return f.start(cmd)
	}
	return cmd
}

func (f *brokerFlags) define(flags *pflag.FlagSet) {
	f.flags = flags
	d := nsq.DefaultLimits()
	ms := func(n int64) time.Duration { return time.Duration(n) * time.Millisecond }
	flags.StringVar(&f.tcp, "tcp-address", "127.0.0.1:4150", "`host:port` to listen on for NSQ clients; port 0 picks a free port")
	flags.StringVar(&f.http, "http-address", "127.0.0.1:4151", "`host:port` to listen on for HTTP; port 0 picks a free port")
	flagsource.ListenAddresses(flags, clientAddressFlags...)
	flags.StringVar(&f.broadcast, "broadcast-address", "", "host `name` that is advertised to clients (default: this machine's host name, or the IP of a loopback --tcp-address)")
	defineAllowHost(flags, &f.allowHosts)
	flags.StringVar(&f.data, "data-path", ".", "existing `directory` in which the broker stores its data")
	flags.StringVar(&f.durability, "durability", "fsync", "acknowledgement `mode`: fsync (after the message is on disk) or memory (immediately; a crash can lose messages)")
	flags.DurationVar(&f.msgTimeout, "msg-timeout", ms(d.MsgTimeoutMS), "default time that a consumer has to finish a message before it is redelivered")
	flags.DurationVar(&f.maxMsgTimeout, "max-msg-timeout", ms(d.MaxMsgTimeoutMS), "maximum message timeout that a consumer can request or reach with TOUCH")
	flags.DurationVar(&f.maxReqTimeout, "max-req-timeout", ms(d.MaxRequeueMS), "maximum delay of a requeue or a deferred publish")
	flags.DurationVar(&f.maxHeartbeat, "max-heartbeat-interval", ms(d.MaxHeartbeatMS), "maximum heartbeat interval that a client can request")
	flags.Int64Var(&f.maxMsgSize, "max-msg-size", d.MaxMessageSize, "maximum size of a message in bytes, up to 64 MiB; above 8 MiB, failover takes longer")
	flags.Int64Var(&f.maxBodySize, "max-body-size", d.MaxBodySize, "maximum size of a command body in bytes, up to 64 MiB; above 8 MiB, failover takes longer")
	flags.Int64Var(&f.maxReady, "max-rdy-count", d.MaxReady, "maximum RDY count of a consumer")
	flags.IntVar(&f.maxConnections, "max-connections", 0, "maximum `number` of client connections, TCP and HTTP together (default: the limit on open files minus 96)")
	flags.DurationVar(&f.stopGrace, "stop-grace-period", 5*time.Second, "longest time after SIGTERM for consumers to finish the messages that they hold; 0 disconnects them at once")
	flags.BoolVar(&f.autoTopics, "auto-create-topics", true, "create a topic when a client first publishes or subscribes to it; if false, the client gets an error")
	flags.BoolVar(&f.autoChannels, "auto-create-channels", true, "create a channel when a client first subscribes to it; if false, the client gets an error")
	f.log.define(flags)
	flags.StringVar(&f.plant, "plant", "", "`name` of the planted bug that this binary must have been built with")
	f.discovery.define(flags)
	f.clusterFlags.define(flags)
	f.peerTLS.define(flags)
	f.machine.Define(flags)
	f.transport.define(flags)
	f.access.define(flags)
	f.ui.define(flags)
	f.sizeFlags.define(flags)
	f.stats.define(flags)
	flags.BoolVar(&f.dieWithStdin, "die-with-stdin", false, "exit immediately when the pipe on standard input is closed")
	flags.Lookup("plant").Hidden = true
	flags.Lookup("die-with-stdin").Hidden = true
	f.nsqd.define(flags)
	flags.BoolP("help", "h", false, "help for broker")
	f.settings.define(flags)
}

// checkSwitchValues refuses a value that follows a flag such as --tls-required as a separate
// argument. nsqd would ignore that value and every flag after it.
func checkSwitchValues(flags *pflag.FlagSet, args []string) error {
	if flags.NArg() == 0 {
		return nil
	}
	for i := 1; i < len(args); i++ {
		flag := flags.Lookup(strings.TrimLeft(args[i-1], "-"))
		if args[i] == flags.Arg(0) && strings.HasPrefix(args[i-1], "-") && flag != nil && flag.NoOptDefVal != "" {
			return fmt.Errorf("--%s takes a value only after an equals sign; write --%s=%s", flag.Name, flag.Name, args[i])
		}
	}
	return nil
}

// normalizeDashes rewrites nsqd-style -name and -name=value arguments to the two-dash form
// that pflag expects. It changes only known flag names, because a value may also start with
// a dash.
func normalizeDashes(flags *pflag.FlagSet, args []string) []string {
	out := make([]string, 0, len(args))
	for i, arg := range args {
		if arg == "--" {
			return append(out, args[i:]...)
		}
		name, _, _ := strings.Cut(strings.TrimPrefix(arg, "-"), "=")
		if strings.HasPrefix(arg, "-") && flags.Lookup(name) != nil {
			arg = "-" + arg
		}
		if arg == "--worker-id" && (i+1 == len(args) || strings.HasPrefix(args[i+1], "-")) {
			arg += "=true" // nsqd 1.3.0 takes it without a value, and earlier releases with one
		}
		out = append(out, arg)
	}
	return out
}

// config validates the flags and returns the broker configuration.
func (f *brokerFlags) config() (step.Config, error) {
	cfg := step.Config{Limits: nsq.DefaultLimits(), NoAutoTopics: !f.autoTopics, NoAutoChannels: !f.autoChannels}
	l := &cfg.Limits
	l.Version = nsqdVersion
	switch f.durability {
	case "fsync":
		cfg.Durability = step.Fsync
	case "memory":
		cfg.Durability = step.Memory
	default:
		return cfg, fmt.Errorf("--durability is %q; it must be fsync or memory", f.durability)
	}
	if err := buildinfo.RequireBug(f.plant); err != nil {
		return cfg, fmt.Errorf("--plant: %w", err)
	}
	for _, d := range []struct {
		flag string
		from time.Duration
		to   *int64
	}{
		{"msg-timeout", f.msgTimeout, &l.MsgTimeoutMS},
		{"max-msg-timeout", f.maxMsgTimeout, &l.MaxMsgTimeoutMS},
		{"max-req-timeout", f.maxReqTimeout, &l.MaxRequeueMS},
		{"max-heartbeat-interval", f.maxHeartbeat, &l.MaxHeartbeatMS},
	} {
		if d.from < time.Millisecond {
			return cfg, fmt.Errorf("--%s is %v; it must be at least 1ms", d.flag, d.from)
		}
		*d.to = d.from.Milliseconds()
	}
	l.MaxDeferMS = l.MaxRequeueMS
	f.transport.https = f.httpsAddress()
	if err := f.transport.set(l); err != nil {
		return cfg, err
	}
	if f.stopGrace < 0 || f.stopGrace > time.Hour {
		return cfg, fmt.Errorf("--stop-grace-period is %v; it must be 0 to 1h", f.stopGrace)
	}
	if f.maxConnections < 0 {
		return cfg, fmt.Errorf("--max-connections is %d; it must be positive, or 0 for the default", f.maxConnections)
	}
	for _, n := range []struct {
		flag     string
		from     int64
		min, max int64
		to       *int64
	}{
		{"max-msg-size", f.maxMsgSize, 1, server.MaxBody, &l.MaxMessageSize},
		{"max-body-size", f.maxBodySize, 1, server.MaxBody, &l.MaxBodySize},
		{"max-rdy-count", f.maxReady, 0, 1 << 20, &l.MaxReady},
	} {
		if n.from < n.min || n.from > n.max {
			return cfg, fmt.Errorf("--%s is %d; it must be %d to %d", n.flag, n.from, n.min, n.max)
		}
		*n.to = n.from
	}
	if err := errors.Join(f.log.check(), f.nsqd.set(l), checkListenAddress("--tcp-address", f.tcp), checkListenAddress("--http-address", f.http),
		f.discovery.check(), f.ui.check(), f.peerTLS.check(), f.access.Hook.Check(), f.clusterFlags.set(&cfg), f.sizeFlags.set(&cfg)); err != nil {
		return cfg, err
	}
	if err := errors.Join(checkHostNames("--allow-host", f.allowHosts), checkAdvertised(f.flags, f.broadcast), f.checkPeerPort()); err != nil {
		return cfg, err
	}
	var err error
	f.statistics, err = f.stats.config()
	return cfg, err
}

// nsqdVersion is the release of nsqd whose behaviour clients may expect.
const nsqdVersion = "1.3.0"

// run opens the data directory and serves until the command's context is done.
func (f *brokerFlags) run(cmd *cobra.Command, cfg step.Config, log *slog.Logger) error {
	if n := len(cfg.Cluster); n%2 == 0 && n > 0 && !cfg.Join {
		log.Warn("a cluster with an even number of nodes tolerates no more failures than one with one node fewer; use 1, 3 or 5 nodes", "nodes", n)
	}
	f.warnIfOutOfReach(cfg.Cluster, log)
	if f.dieWithStdin {
		exitOnPipeClose(os.Stdin, log)
	}
	peerTLS, err := f.peerTLS.open(cmd.Context(), cfg.Node, log)
	if err != nil {
		return err
	}
	clientTLS, err := f.transport.open(cmd.Flags(), log)
	if err != nil {
		return cli.Failure(err)
	}
	guard, err := f.access.open(cmd.Context(), f.transport.files.CA, clientTLS.Certificates, log)
	if err != nil {
		return cli.Failure(err)
	}
	dir, clock, err := f.machine.Open(f.data, log)
	if err != nil {
		return &cli.ExitError{Code: cli.ExitHarness, Err: err}
	}
	cfg.Release = brokerRelease()
	s, err := server.Open(server.Config{
		Core: cfg, TCPAddress: f.tcp, HTTPAddress: f.http, PeerAddress: f.peer, PeerTLS: peerTLS, BroadcastAddress: f.broadcast,
		BroadcastTCPPort: f.discovery.tcpPort, BroadcastHTTPPort: f.discovery.httpPort, LookupdAddresses: f.discovery.lookupds,
		AllowHosts: f.allowHosts, TLS: clientTLS, Access: guard, AdminUI: f.ui.open(clientTLS, guard != nil),
		MaxConnections: f.maxConnections, StopGrace: f.stopGrace, FS: dir, Clock: clock, Log: log,
		Stats: f.statistics, Options: f.options(cmd.Flags()),
	})
	if err != nil {
		return &cli.ExitError{Code: cli.ExitHarness, Err: err}
	}
	go func() {
		<-s.Ready()
		fmt.Fprintln(cmd.OutOrStdout(), listeningLine(s))
	}()
	go tuneBrokerGC(cmd.Context(), s.CountClients)
	err = s.Run(cmd.Context())
	var stopped *server.ExitError
	switch {
	case errors.As(err, &stopped):
		log.Error("exiting after a fatal error", "reason", stopped.Reason)
		return &cli.ExitError{Code: cli.ExitViolation}
	case err != nil:
		return &cli.ExitError{Code: cli.ExitHarness, Err: err}
	}
	return nil
}

// listeningLine returns the startup line that lists the server's listen addresses.
func listeningLine(s *server.Server) string {
	line := fmt.Sprintf("listening tcp=%s http=%s", s.TCPAddr(), s.HTTPAddr())
	if peer := s.PeerAddr(); peer != nil {
		line += fmt.Sprintf(" peer=%s", peer)
	}
	if https := s.HTTPSAddr(); https != nil {
		line += fmt.Sprintf(" https=%s", https)
	}
	return line
}

// exitOnPipeClose makes the process exit when the pipe in is closed, which means that the
// parent process is gone. Like a kill, this loses no acknowledged message.
func exitOnPipeClose(in *os.File, log *slog.Logger) {
	info, err := in.Stat()
	if err != nil || info.Mode()&os.ModeNamedPipe == 0 {
		log.Warn("--die-with-stdin has no effect: standard input is not a pipe")
		return
	}
	go func() {
		_, _ = io.Copy(io.Discard, in) // a read error is treated like EOF
		log.Error("exiting because standard input was closed")
		os.Exit(cli.ExitHarness)
	}()
}
