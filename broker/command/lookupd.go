package command

import (
	"errors"
	"fmt"
	"net"
	"os"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"pestle/broker/internal/flagsource"
	"pestle/broker/internal/lookupd"
	"pestle/internal/buildinfo"
	"pestle/internal/cli"
)

// lookupdFlags holds the flags of `pestle lookupd`.
type lookupdFlags struct {
	cfg      lookupd.Config
	log      logFlags
	settings settingsFlags
}

func lookupdCommand() *cobra.Command {
	var f lookupdFlags
	cmd := &cobra.Command{
		Use:   "lookupd",
		Short: "Run a directory for brokers that replaces nsqlookupd",
		Long: `Run a replacement for nsqlookupd. Brokers, both nsqd and Pestle's, register their
topics with it, and consumers ask it which brokers have a topic.

One Pestle cluster does not need it, because every node answers the same queries
on its HTTP port. Use it if consumers read from several clusters, or from nsqd
and Pestle at once.

It takes nsqlookupd's flags and configuration file, and PESTLE_* variables. It
keeps nothing on disk: brokers register again after it restarts. Like nsqlookupd,
it has no TLS or authentication. It listens only on loopback, unless you set
--tcp-address and --http-address. When it is ready, it prints:
  listening tcp=127.0.0.1:4160 http=127.0.0.1:4161

Exit codes: 0 stopped by SIGTERM or Ctrl-C; 2 could not start; 64 usage error.`,
		Example: `  pestle lookupd &
  pestle broker --data-path /tmp/data --lookupd-tcp-address 127.0.0.1:4160 &
  curl http://127.0.0.1:4161/nodes`,
		DisableFlagParsing: true, // pflag cannot parse nsqlookupd's single-dash flags, so RunE parses them
	}
	f.define(cmd.Flags())
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		err := cmd.Flags().Parse(normalizeDashes(cmd.Flags(), args))
		if wantHelp, _ := cmd.Flags().GetBool("help"); wantHelp || errors.Is(err, pflag.ErrHelp) {
			return cmd.Help()
		} else if err != nil {
			return fmt.Errorf("%w; see %s --help", explainUnknownFlag(cmd.Flags(), args, err), cmd.CommandPath())
		}
		if err := cobra.NoArgs(cmd, cmd.Flags().Args()); err != nil {
			return err
		}
		return f.start(cmd)
	}
	return cmd
}

func (f *lookupdFlags) define(flags *pflag.FlagSet) {
	c := &f.cfg
	flags.StringVar(&c.TCPAddress, "tcp-address", "127.0.0.1:4160", "`host:port` to listen on for brokers; port 0 picks a free port")
	flags.StringVar(&c.HTTPAddress, "http-address", "127.0.0.1:4161", "`host:port` to listen on for consumers and tools; port 0 picks a free port")
	flagsource.ListenAddresses(flags, clientAddressFlags...)
	flags.StringVar(&c.BroadcastAddress, "broadcast-address", "", "host `name` at which brokers reach the HTTP port (default: this machine's host name, or the IP of a loopback --http-address)")
	defineAllowHost(flags, &c.AllowHosts)
	flags.DurationVar(&c.InactiveTimeout, "inactive-producer-timeout", lookupd.DefaultInactiveTimeout, "time without a ping after which a broker is not listed; at most 5s for Pestle's brokers")
	flags.DurationVar(&c.TombstoneLifetime, "tombstone-lifetime", lookupd.DefaultTombstoneLifetime, "time for which a tombstone hides a broker from the lookups of a topic")
	flags.IntVar(&c.MaxConnections, "max-connections", lookupd.DefaultMaxConnections, "maximum `number` of connections to each of the two ports")
	flags.IntVar(&c.MaxRegistrations, "max-registrations", lookupd.DefaultMaxRegistrations, "maximum `number` of topics and channels, counting each once, and again for each of its brokers")
	f.log.define(flags)
	flags.String("log-prefix", "", "the `text` is ignored; accepted for compatibility with nsqlookupd")
	flags.Bool("verbose", false, "ignored; accepted for compatibility with nsqlookupd")
	flags.BoolP("help", "h", false, "help for lookupd")
	flags.String(flagsource.FileFlag, "", "configuration `file` in nsqlookupd's TOML format; flags and PESTLE_* variables take precedence")
	flags.BoolVar(&f.settings.print, "print-config", false, "check the settings, print them as a configuration file, and exit")
	flags.BoolVar(&f.settings.version, "version", false, "print the version and exit")
	flagsource.CommandLineOnly(flags, "print-config", "version", "help")
}

func (f *lookupdFlags) check() error {
	c := f.cfg
	problems := []error{f.log.check(), checkListenAddress("--tcp-address", c.TCPAddress), checkListenAddress("--http-address", c.HTTPAddress), checkHostNames("--allow-host", c.AllowHosts)}
	for _, positive := range []struct {
		flag  string
		value any
		is    bool
	}{
		{"inactive-producer-timeout", c.InactiveTimeout, c.InactiveTimeout > 0},
		{"max-connections", c.MaxConnections, c.MaxConnections > 0},
		{"max-registrations", c.MaxRegistrations, c.MaxRegistrations > 0},
	} {
		if !positive.is {
			problems = append(problems, fmt.Errorf("--%s is %v; it must be positive", positive.flag, positive.value))
		}
	}
	if c.TombstoneLifetime < 0 {
		problems = append(problems, fmt.Errorf("--tombstone-lifetime is %v; it must not be negative", c.TombstoneLifetime))
	}
	return errors.Join(problems...)
}

// start completes the parsed flags from the environment and the file, and then runs the
// daemon or prints what was asked for.
func (f *lookupdFlags) start(cmd *cobra.Command) error {
	if f.settings.version {
		_, err := fmt.Fprintf(cmd.OutOrStdout(), "%s, compatible with nsqlookupd v%s\n", buildinfo.This().Line(cmd.Root().Name()), nsqdVersion)
		return err
	}
	loaded, err := flagsource.Load(cmd.Flags(), os.Environ())
	if err != nil {
		return err
	}
	if err := errors.Join(f.check(), checkAdvertised(cmd.Flags(), f.cfg.BroadcastAddress)); err != nil {
		return loaded.Explain(err)
	}
	log := f.log.logger(cmd.ErrOrStderr())
	for _, warning := range loaded.Warnings {
		log.Warn(warning)
	}
	if f.settings.print {
		err = loaded.Print(cmd.OutOrStdout())
	} else {
		f.cfg.Version, f.cfg.Log = nsqdVersion, log
		err = f.run(cmd)
	}
	if err != nil {
		return f.log.report(log, cli.Failure(loaded.Explain(err)))
	}
	return nil
}

func (f *lookupdFlags) run(cmd *cobra.Command) error {
	d, err := lookupd.Listen(f.cfg)
	if err != nil {
		return err
	}
	for _, address := range []net.Addr{d.TCPAddr(), d.HTTPAddr()} {
		if !address.(*net.TCPAddr).IP.IsLoopback() {
			f.cfg.Log.Warn("anyone who reaches this port can change where consumers connect", "address", address.String(), "advice", "restrict network access to it")
		}
	}
	fmt.Fprintf(cmd.OutOrStdout(), "listening tcp=%s http=%s\n", d.TCPAddr(), d.HTTPAddr())
	return d.Run(cmd.Context())
}
