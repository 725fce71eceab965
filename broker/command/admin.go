package command

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"pestle/broker/internal/access"
	"pestle/broker/internal/adminui"
	"pestle/broker/internal/flagsource"
	"pestle/internal/certs"
	"pestle/internal/cli"
	"pestle/internal/crosssite"
	"pestle/internal/direct"
)

// adminFlags holds the flags of `pestle admin`.
type adminFlags struct {
	listen, basePath, userHeader, notifyURL string
	brokers, lookupds, users                []string
	connectTimeout, requestTimeout          time.Duration
	https                                   certs.Files
	client                                  clientFlags
	visitors                                visitorFlags
	log                                     logFlags
	settings                                settingsFlags

	transport *http.Transport // reaches the brokers; set by config
}

// ignoredAdminFlags are nsqadmin's flags that have no effect. Most concern Graphite, which the
// live charts replace.
var ignoredAdminFlags = []string{
	"graphite-url", "proxy-graphite", "statsd-prefix", "statsd-counter-format", "statsd-gauge-format", "statsd-interval",
	"allow-config-from-cidr", "dev-static-dir", "log-prefix", "verbose",
}

// nsqadminKeys maps the flags whose key in nsqadmin's file differs from their name to that key.
var nsqadminKeys = map[string]string{
	"nsqd-http-address": "nsqd_http_addresses", "lookupd-http-address": "nsqlookupd_http_addresses", "admin-user": "admin_users",
	"tls-cert": "http_client_tls_cert", "tls-key": "http_client_tls_key", "tls-root-ca-file": "http_client_tls_root_ca_file",
	"tls-insecure-skip-verify": "http_client_tls_insecure_skip_verify",
}

func adminCommand() *cobra.Command {
	var f adminFlags
	cmd := &cobra.Command{
		Use:   "admin",
		Short: "Serve the admin UI, in place of nsqadmin",
		Long: `Serve the admin UI for a cluster, or for a fleet of nsqd and Pestle brokers. One
node of a cluster is enough to find the others. Every node also serves the same UI
at /admin/ on its HTTP port. When the UI is ready, the command prints:
  listening http://127.0.0.1:4171/

If the brokers have an access list, visitors sign in with their own tokens. If they
have none, the UI is served only to this machine and to --allow-from.

It takes nsqadmin's flags, with one or two dashes, its configuration file, and
PESTLE_* variables. nsqadmin's --http-client-tls-* flags are the --tls-* flags
here, and its flags for Graphite have no effect.

Exit codes: 0 stopped by a signal; 2 could not start; 64 usage error.`,
		Example: `  pestle admin
  pestle admin --nsqd-http-address node1:4151 --nsqd-http-address node2:4151
  pestle admin -lookupd-http-address=lookupd1:4161 -base-path=/queues`,
		DisableFlagParsing: true, // pflag cannot parse nsqadmin's single-dash flags, so RunE parses them
	}
	f.define(cmd.Flags())
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := cmd.Flags().Parse(normalizeDashes(cmd.Flags(), args)); err != nil {
			return fmt.Errorf("%w; see pestle admin --help", err)
		}
		if wantHelp, _ := cmd.Flags().GetBool("help"); wantHelp {
			return cmd.Help()
		}
		if err := cobra.NoArgs(cmd, cmd.Flags().Args()); err != nil {
			return err
		}
		return f.start(cmd)
	}
	return cmd
}

func (f *adminFlags) define(flags *pflag.FlagSet) {
	flags.StringVar(&f.listen, "http-address", "127.0.0.1:4171", "`host:port` to listen on; port 0 picks a free port")
	flags.StringVar(&f.basePath, "base-path", "/", "URL `path` under which the UI is served")
	flags.StringSliceVar(&f.brokers, "nsqd-http-address", nil, "HTTP `address` of a Pestle node or an nsqd; may be repeated (default: 127.0.0.1:4151)")
	flags.StringSliceVar(&f.lookupds, "lookupd-http-address", nil, "HTTP `address` of an nsqlookupd that lists the brokers; may be repeated")
	flags.StringArrayVar(&f.users, "admin-user", nil, "`name` in --acl-http-header that may make changes; may be repeated (default: everybody)")
	flags.StringVar(&f.userHeader, "acl-http-header", "X-Forwarded-User", "`header` in which an authenticating proxy names the user")
	flags.StringVar(&f.notifyURL, "notification-http-endpoint", "", "`URL` to which each change is posted as JSON")
	flags.DurationVar(&f.connectTimeout, "http-client-connect-timeout", 2*time.Second, "time limit for connecting to a broker")
	flags.DurationVar(&f.requestTimeout, "http-client-request-timeout", 5*time.Second, "time limit for fetching a broker's figures")
	flags.StringVar(&f.https.Cert, "https-cert", "", "PEM `file` of the certificate with which the UI is served over HTTPS")
	flags.StringVar(&f.https.Key, "https-key", "", "PEM `file` of that certificate's key")
	f.visitors.define(flags, "")
	// The command takes no token, because all visitors would act with it.
	var shared pflag.FlagSet
	f.client.define(&shared)
	shared.VisitAll(func(flag *pflag.Flag) {
		if strings.HasPrefix(flag.Name, "tls") {
			flags.AddFlag(flag)
		}
	})
	flags.SetNormalizeFunc(func(_ *pflag.FlagSet, name string) pflag.NormalizedName {
		return pflag.NormalizedName(strings.Replace(name, "http-client-tls-", "tls-", 1))
	})
	for _, name := range ignoredAdminFlags {
		if name == "proxy-graphite" || name == "verbose" {
			flags.Bool(name, false, "")
		} else {
			flags.String(name, "", "")
		}
		flags.Lookup(name).Hidden = true
	}
	f.log.define(flags)
	flags.String(flagsource.FileFlag, "", "configuration `file` in nsqadmin's TOML format; flags and PESTLE_* variables take precedence")
	flags.BoolVar(&f.settings.print, "print-config", false, "check the settings, print them as a configuration file, and exit")
	flags.BoolVar(&f.settings.version, "version", false, "print the version and exit")
	flags.BoolP("help", "h", false, "help for admin")
	flagsource.CommandLineOnly(flags, "print-config", "version", "help")
	for name, key := range nsqadminKeys {
		flagsource.SetKey(flags, name, key)
	}
}

// config validates the flags and returns the configuration of the UI.
func (f *adminFlags) config() (adminui.Config, error) {
	cfg, err := f.visitors.config()
	if err := errors.Join(err, f.log.check(), checkListenAddress("--http-address", f.listen)); err != nil {
		return cfg, err
	}
	for _, address := range slices.Concat(f.brokers, f.lookupds) {
		if u, err := url.Parse(baseURL(address)); err != nil || u.Port() == "" || u.Host != hostPort(address) {
			return cfg, fmt.Errorf("the address %q must be host:port, with an optional http:// or https:// before it", address[strings.LastIndex(address, "@")+1:]) // without a password
		}
	}
	base := "/" + strings.Trim(f.basePath, "/")
	notify, badURL := url.Parse(f.notifyURL)
	switch {
	case base != path.Clean(base) || base != (&url.URL{Path: base}).EscapedPath():
		return cfg, fmt.Errorf("--base-path is %q; it must be a plain path such as /queues", f.basePath)
	case f.connectTimeout <= 0 || f.requestTimeout <= 0:
		return cfg, errors.New("--http-client-connect-timeout and --http-client-request-timeout must be positive")
	case (f.https.Cert == "") != (f.https.Key == ""):
		return cfg, errors.New("--https-cert and --https-key must be given together")
	case len(f.users) > 0 && f.userHeader == "" || slices.Contains(f.users, ""):
		return cfg, errors.New("--admin-user and --acl-http-header must not be empty")
	case f.notifyURL != "" && (badURL != nil || notify.Host == "" || notify.Scheme != "http" && notify.Scheme != "https"):
		return cfg, errors.New("--notification-http-endpoint must be a URL that starts with http:// or https://")
	}
	secure, err := f.client.tlsConfig()
	if err != nil {
		return cfg, err
	}
	transport := direct.Transport(secure)
	transport.DialContext = (&net.Dialer{Timeout: f.connectTimeout}).DialContext
	f.transport = transport
	cfg.Client = &http.Client{Transport: &httpsTransport{next: transport, always: secure != nil}}
	cfg.DirectoryClient = &http.Client{Transport: &httpsTransport{next: transport}} // nsqlookupd has no TLS
	cfg.Brokers, cfg.Lookupds, cfg.Timeout = f.brokers, f.lookupds, f.requestTimeout
	if len(f.brokers)+len(f.lookupds) == 0 {
		cfg.Brokers = []string{"127.0.0.1:4151"}
	}
	cfg.BasePath, cfg.AdminUsers, cfg.UserHeader = base, f.users, f.userHeader
	return cfg, nil
}

// start completes the parsed flags from the environment and the file, and then serves the UI
// or prints what was asked for.
func (f *adminFlags) start(cmd *cobra.Command) error {
	if f.settings.version {
		return printVersion(cmd, "nsqadmin")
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
	for _, name := range ignoredAdminFlags {
		if cmd.Flags().Changed(name) {
			log.Warn("flag has no effect", "flag", "--"+name)
		}
	}
	if !f.settings.print {
		return f.log.report(log, f.run(cmd, cfg, log))
	}
	if err := loaded.Print(cmd.OutOrStdout()); err != nil {
		return cli.Failure(err)
	}
	return nil
}

func (f *adminFlags) run(cmd *cobra.Command, cfg adminui.Config, log *slog.Logger) error {
	ctx, stop := context.WithCancel(cmd.Context())
	defer stop()
	cfg.Notify = adminui.Notifier(ctx, f.notifyURL, f.requestTimeout, log)
	if err := f.watchClientFiles(ctx, log); err != nil {
		return cli.Failure(err)
	}
	listener, store, err := f.open(ctx, log)
	if err != nil {
		return cli.Failure(err)
	}
	hostname, _ := os.Hostname() // without one, the other names still work
	own := crosssite.Hosts{hostname, f.listen}
	cfg.KnowsHost = func(r *http.Request) bool { return own.Include(r) || access.IsCertifiedName(store, r) }
	scheme := "http"
	if store != nil {
		listener, scheme = tls.NewListener(listener, store.ServerConfig(&tls.Config{})), "https"
	}
	web := &http.Server{
		Handler: adminui.New(cfg), ErrorLog: slog.NewLogLogger(log.Handler(), slog.LevelWarn),
		ReadHeaderTimeout: 10 * time.Second, ReadTimeout: 2 * time.Minute, IdleTimeout: 2 * time.Minute,
	}
	context.AfterFunc(ctx, func() { _ = web.Close() }) // the listener's error does not matter at exit
	fmt.Fprintf(cmd.OutOrStdout(), "listening %s://%s%s/\n", scheme, listener.Addr(), strings.TrimSuffix(cfg.BasePath, "/"))
	if err := web.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return cli.Failure(err)
	}
	return nil
}

// watchClientFiles makes each new connection to a broker use the current TLS files.
func (f *adminFlags) watchClientFiles(ctx context.Context, log *slog.Logger) error {
	if f.client.files == (certs.Files{}) {
		return nil
	}
	store, err := certs.Open("brokers", f.client.files, log)
	if err != nil {
		return err
	}
	store.Watch(ctx)
	f.transport.DialTLSContext = certs.Dialer(&net.Dialer{Timeout: f.connectTimeout}, func() *tls.Config { return f.client.tlsConfigOf(store.Current()) })
	return nil
}

// open binds the UI's port, and warns if that reaches beyond this machine. The store is nil without HTTPS.
func (f *adminFlags) open(ctx context.Context, log *slog.Logger) (listener net.Listener, store *certs.Store, err error) {
	if f.https.Cert != "" {
		if store, err = certs.Open("admin", f.https, log); err != nil {
			return nil, nil, err
		}
		store.Watch(ctx)
	}
	if listener, err = net.Listen("tcp", f.listen); err != nil {
		return nil, nil, fmt.Errorf("--http-address: %w", err)
	}
	if !listener.Addr().(*net.TCPAddr).IP.IsLoopback() {
		if len(f.visitors.networks) == 0 {
			log.Info("other machines can use the UI only if the brokers have an access list; --allow-from admits them without one")
		}
		if store == nil {
			log.Warn("tokens and messages cross the network in plain text; give --https-cert and --https-key, or put an HTTPS proxy in front")
		}
	}
	return listener, store, nil
}
