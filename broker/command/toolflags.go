package command

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	gonsq "github.com/nsqio/go-nsq"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"pestle/broker/internal/nsqtool"
	"pestle/broker/nsq"
	"pestle/internal/brokerapi"
	"pestle/internal/cli"
	"pestle/internal/direct"
)

// This file has what the commands tail, pub, to-file and stat share.

const (
	toolExitCodes = `

It works with Pestle and with nsqd, and flags may have one dash or two.
Exit codes: 0 done; 1 a broker refused; 2 no broker is reachable, or another
failure; 64 usage error.`
)

// toolFlags holds the flags that say where the brokers are and how to connect to them.
type toolFlags struct {
	client                         clientFlags
	addresses, lookupds, options   []string
	addressFlag, fallback          string // the flag for the brokers' addresses, and its default
	connectTimeout, requestTimeout time.Duration
	logLevel                       string
	json                           bool
}

// command completes a tool's command. The protocol is that of the brokers' addresses, tcp or
// http.
func (f *toolFlags) command(cmd *cobra.Command, protocol string, run func(*cobra.Command) error) *cobra.Command {
	f.addressFlag, f.fallback = "nsqd-"+protocol+"-address", map[string]string{"tcp": "127.0.0.1:4150", "http": "127.0.0.1:4151"}[protocol]
	flags := cmd.Flags()
	flags.StringArrayVar(&f.addresses, f.addressFlag, nil, "`host:port` of a broker; may be repeated (default "+f.fallback+")")
	flags.StringArrayVar(&f.lookupds, "lookupd-http-address", nil, "`host:port` of nsqlookupd or of any node's HTTP API, to discover the brokers; may be repeated")
	flags.DurationVar(&f.connectTimeout, "http-client-connect-timeout", 2*time.Second, "time that is added to --http-client-request-timeout for connecting")
	flags.DurationVar(&f.requestTimeout, "http-client-request-timeout", 5*time.Second, "longest time for an HTTP request")
	flags.StringVar(&f.logLevel, "log-level", "info", "minimum `level` to log on standard error: debug, info, warn, error or fatal")
	f.client.define(flags)
	cmd.Long += toolExitCodes
	cmd.DisableFlagParsing = true // pflag cannot parse NSQ's single-dash flags
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		err := flags.Parse(normalizeDashes(flags, args))
		if wantHelp, _ := flags.GetBool("help"); wantHelp || errors.Is(err, pflag.ErrHelp) {
			return cmd.Help()
		} else if err != nil {
			if unknown, ok := errors.AsType[*pflag.NotExistError](err); ok && len(unknown.GetSpecifiedShortnames()) > 1 {
				err = cmp.Or(flags.Parse([]string{"--" + unknown.GetSpecifiedShortnames()}), err) // report the word, not its first letter
			}
			return cmd.FlagErrorFunc()(cmd, err)
		}
		if flags.NArg() > 0 {
			return fmt.Errorf("unexpected argument %q; %s takes only flags, such as --topic", flags.Arg(0), cmd.CommandPath())
		}
		return run(cmd)
	}
	return cmd
}

// defineOptions defines the flag that passes options of go-nsq.
func (f *toolFlags) defineOptions(flags *pflag.FlagSet, name string) {
	flags.StringArrayVar(&f.options, name, nil, "go-nsq's option as `key,value`, such as snappy,true; may be repeated")
}

// checkNames returns a usage error unless a flag has valid names of topics or channels.
func checkNames(flag string, names ...string) error {
	if len(names) == 0 || names[0] == "" {
		return fmt.Errorf("--%s is required", flag)
	}
	for _, name := range names {
		if !nsq.ValidName(name) {
			return fmt.Errorf("--%s is %q; a name has 1 to 64 letters, digits, dots, underscores and hyphens, and may end in #ephemeral", flag, name)
		}
	}
	return nil
}

// connect returns what a tool needs to reach the brokers.
func (f *toolFlags) connect(cmd *cobra.Command) (client nsqtool.Client, source nsqtool.Source, err error) {
	var level slog.Level
	if level.UnmarshalText([]byte(strings.Replace(strings.ToLower(f.logLevel), "fatal", "error", 1))) != nil {
		return client, source, fmt.Errorf("--log-level is %q; it must be debug, info, warn, error or fatal", f.logLevel)
	}
	client.Log = slog.New(slog.NewTextHandler(cmd.ErrOrStderr(), &slog.HandlerOptions{Level: level}))
	if client.Config, err = f.config(cmd.Name()); err == nil {
		source, err = f.source()
	}
	return client, source, err
}

func (f *toolFlags) config(tool string) (*gonsq.Config, error) {
	cfg := gonsq.NewConfig()
	cfg.UserAgent, cfg.DialTimeout, cfg.LookupdPollInterval = "pestle-"+tool, 5*time.Second, 15*time.Second
	cfg.ClientID = fmt.Sprintf("%s-%d", cfg.ClientID, os.Getpid()) // a cluster tells clients apart by this
	for _, option := range f.options {
		if err := (&gonsq.ConfigFlag{Config: cfg}).Set(option); err != nil {
			key, _, hasValue := strings.Cut(option, ",") // the value may be a secret
			if name, _, found := strings.Cut(key, "="); found && !hasValue {
				return nil, fmt.Errorf("the option %q needs a comma before its value, not an equals sign", name)
			}
			return nil, fmt.Errorf("the option %q: %w", key, err)
		}
	}
	if cfg.TlsV1 {
		f.client.tlsOptions = cmp.Or(cfg.TlsConfig, &tls.Config{MinVersion: tls.VersionTLS12})
	}
	secure, err := f.client.tlsConfig()
	if err != nil {
		return nil, err
	} else if secure != nil {
		cfg.TlsV1, cfg.TlsConfig = true, secure
	}
	token, err := f.client.secret()
	if err != nil {
		return nil, err
	}
	if cfg.AuthSecret != "" && token == "" {
		f.client.token = cfg.AuthSecret // go-nsq sends that option to the directories too
	}
	cfg.AuthSecret = cmp.Or(cfg.AuthSecret, token)
	return cfg, cfg.Validate()
}

func (f *toolFlags) source() (source nsqtool.Source, err error) {
	switch {
	case f.addresses != nil && f.lookupds != nil:
		return source, fmt.Errorf("give --%s or --lookupd-http-address, not both", f.addressFlag)
	case f.connectTimeout <= 0 || f.requestTimeout <= 0:
		return source, errors.New("--http-client-connect-timeout and --http-client-request-timeout must be positive")
	case f.addresses == nil && f.lookupds == nil:
		f.addresses = []string{f.fallback}
	}
	for _, address := range f.addresses {
		if f.addressFlag == "nsqd-http-address" {
			address = hostPort(address)
		}
		if err := checkAddress(address); err != nil {
			return source, fmt.Errorf("--%s: %w", f.addressFlag, err)
		}
	}
	for i, address := range f.lookupds {
		f.lookupds[i] = strings.TrimSuffix(address, "/lookup") // go-nsq accepts that too
		if err := checkAddress(hostPort(f.lookupds[i])); err != nil {
			return source, fmt.Errorf("--lookupd-http-address: %w", err)
		}
	}
	source = nsqtool.Source{Addresses: f.addresses, Lookupds: f.lookupds}
	if source.Get, err = f.getter(); err != nil || f.client.tlsArguments() == "" && f.client.tlsOptions == nil {
		return source, err
	}
	// nsqlookupd has no HTTPS, even if its brokers have TLS. It is asked in plain text, but
	// without the token. A directory that wants more refuses, and is then asked securely.
	secure, plain := source.Get, jsonGetter(direct.Client(f.connectTimeout+f.requestTimeout))
	source.Get = func(ctx context.Context, address, path string, query url.Values, result any) error {
		if !strings.HasPrefix(address, "https://") {
			if err := plain(ctx, address, path, query, result); !nsqtool.IsRefusal(err) || nsqtool.IsUnknownTopic(err) {
				return err
			}
		}
		return secure(ctx, address, path, query, result)
	}
	return source, nil
}

// getter returns a Getter that applies the flags for TLS and tokens.
func (f *toolFlags) getter() (nsqtool.Getter, error) {
	client, err := f.client.httpClient(f.connectTimeout + f.requestTimeout)
	return jsonGetter(client), err
}

func jsonGetter(client *http.Client) nsqtool.Getter {
	return func(ctx context.Context, address, path string, query url.Values, result any) error {
		return brokerapi.Client{Address: address, Send: client.Do}.Get(ctx, path, query, result)
	}
}

// toolError gives a tool's error its exit code.
func toolError(err error) error {
	switch err = explainTLS(err); {
	case err == nil:
		return nil
	case nsqtool.IsRefusal(err):
		return &cli.ExitError{Code: cli.ExitViolation, Err: err}
	}
	return cli.Failure(err)
}

// summarize prints the --json result of a tool that has ended with the given error, and
// returns that error with its exit code.
func (f *toolFlags) summarize(cmd *cobra.Command, result map[string]any, err error) error {
	if result["status"] = "done"; err != nil {
		result["status"], result["error"] = "failed", err.Error()
	}
	if f.json {
		err = errors.Join(err, json.NewEncoder(cmd.OutOrStdout()).Encode(result))
	}
	return toolError(err)
}

// consumerFlags holds the flags that tail and to-file share.
type consumerFlags struct {
	toolFlags
	consumer nsqtool.Consumer
}

func (f *consumerFlags) define(flags *pflag.FlagSet) {
	flags.StringArrayVar(&f.consumer.Topics, "topic", nil, "`name` of a topic; may be repeated")
	flags.IntVar(&f.consumer.MaxInFlight, "max-in-flight", 200, "most unfinished `messages` on each connection")
	flags.Int64VarP(&f.consumer.Limit, "n", "n", 0, "exit after this many `messages`; 0 waits for Ctrl-C")
	f.defineOptions(flags, "consumer-opt")
}

// prepare validates the flags and completes the consumer.
func (f *consumerFlags) prepare(cmd *cobra.Command) (err error) {
	c := &f.consumer
	if c.Pattern == nil || c.Topics != nil {
		if err := checkNames("topic", c.Topics...); err != nil {
			return err
		}
	}
	if err := checkNames("channel", c.Channel); err != nil {
		return err
	}
	if c.MaxInFlight < 1 || c.Limit < 0 {
		return errors.New("--max-in-flight must be at least 1, and -n must not be negative")
	}
	c.Client, c.Source, err = f.connect(cmd)
	return err
}
