package command

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"pestle/broker/internal/access"
	"pestle/broker/internal/flagsource"
	"pestle/internal/buildinfo"
	"pestle/internal/cli"
)

// nsqdKeys maps the flags whose key in nsqd's file differs from their name to that key.
var nsqdKeys = map[string]string{
	"node-id":                           "id",
	"lookupd-tcp-address":               "nsqlookupd_tcp_addresses",
	"auth-http-address":                 "auth_http_addresses",
	"e2e-processing-latency-percentile": "e2e_processing_latency_percentiles",
}

// settingsFlags holds the flags that concern the other flags.
type settingsFlags struct{ print, version bool }

// define must be called after all other flags have been defined.
func (f *settingsFlags) define(flags *pflag.FlagSet) {
	flags.String(flagsource.FileFlag, "", "configuration `file` in nsqd's TOML format; flags and PESTLE_* variables take precedence")
	flags.BoolVar(&f.print, "print-config", false, "check the settings, print them as a configuration file, and exit")
	flags.BoolVar(&f.version, "version", false, "print the version and exit")
	flagsource.CommandLineOnly(flags, "print-config", "version", "help", "plant", "die-with-stdin")
	flagsource.SetType(flags, "e2e-processing-latency-percentile", "float64Slice")
	for name, key := range nsqdKeys {
		flagsource.SetKey(flags, name, key)
	}
}

// printVersion prints this program's version, and that of the NSQ program that it replaces.
func printVersion(cmd *cobra.Command, replaced string) error {
	_, err := fmt.Fprintf(cmd.OutOrStdout(), "%s, compatible with %s v%s\n", buildinfo.This().Line(cmd.Root().Name()), replaced, nsqdVersion)
	return err
}

// start completes the parsed flags from the environment and the file, and then runs the
// broker or prints what was asked for.
func (f *brokerFlags) start(cmd *cobra.Command) error {
	if f.settings.version {
		return printVersion(cmd, "nsqd")
	}
	loaded, err := flagsource.Load(cmd.Flags(), os.Environ())
	if err != nil {
		return err
	}
	cfg, err := f.config()
	if err != nil {
		return loaded.Explain(err)
	}
	log := f.log.logger(cmd.ErrOrStderr())
	for _, warning := range loaded.Warnings {
		log.Warn(warning)
	}
	warnIneffective(cmd.Flags(), log)
	if f.settings.print {
		if err := loaded.Print(cmd.OutOrStdout()); err != nil {
			return cli.Failure(err)
		}
		return nil
	}
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	defer signal.Stop(hangups)
	ctx, cancel := context.WithCancel(cmd.Context())
	defer cancel()
	if cmd.Flags().Lookup(flagsource.FileFlag).Value.String() != "" {
		go f.reloadOn(ctx, hangups, loaded, log)
	}
	return f.log.report(log, loaded.Explain(f.run(cmd, cfg, log)))
}

// report moves the error that ends the process into the log if the log is JSON, so that
// every line on standard error can be parsed. It keeps the exit code.
func (f *logFlags) report(log *slog.Logger, err error) error {
	coded := &cli.ExitError{Code: cli.ExitUsage, Err: err}
	errors.As(err, &coded)
	if !f.isJSON() || coded.Err == nil {
		return err
	}
	log.Error("exiting after an error", "error", err.Error())
	return &cli.ExitError{Code: coded.Code}
}

// reloadOn reloads the configuration file after each signal, until ctx is done.
func (f *brokerFlags) reloadOn(ctx context.Context, signals <-chan os.Signal, loaded *flagsource.Settings, log *slog.Logger) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-signals:
			f.reload(loaded, log)
		}
	}
}

// reload applies the log level of the configuration file, and reports the other changes.
func (f *brokerFlags) reload(loaded *flagsource.Settings, log *slog.Logger) {
	level, changed, err := loaded.Reread("log-level")
	if err == nil {
		err = f.log.level.set(level)
	}
	if err != nil {
		log.Error("the configuration file was not reloaded; the settings are unchanged", "error", err)
		return
	}
	access.Audit(log, "operator", "SIGHUP", "reload the configuration file", "ok", "log_level", level)
	if changed != nil {
		log.Warn("some changes in the configuration file take effect only after a restart", "keys", changed)
	}
}
