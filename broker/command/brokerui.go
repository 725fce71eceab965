package command

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"time"

	"github.com/spf13/pflag"

	"pestle/broker/internal/adminui"
	"pestle/broker/server"
	"pestle/internal/direct"
)

// visitorFlags holds the flags that open the admin UI to more than this machine.
type visitorFlags struct {
	prefix          string // of the flags' names
	networks, hosts []string
}

func (f *visitorFlags) define(flags *pflag.FlagSet, prefix string) {
	f.prefix = prefix
	flags.StringSliceVar(&f.networks, prefix+"allow-from", nil, "IP `address` or network, besides loopback, that may use the admin UI without an access list; may be repeated")
	flags.StringSliceVar(&f.hosts, prefix+"allow-host", nil, "public host `name` under which the admin UI is served without an access list; may be repeated")
}

// config returns a configuration of the UI that has only the settings of these flags.
func (f *visitorFlags) config() (adminui.Config, error) {
	cfg := adminui.Config{FlagPrefix: "--" + f.prefix, AllowHosts: f.hosts}
	for _, text := range f.networks {
		network, err := netip.ParsePrefix(text)
		if ip, notIP := netip.ParseAddr(text); notIP == nil {
			network, err = ip.Prefix(ip.BitLen())
		}
		if err != nil {
			return cfg, fmt.Errorf("--%sallow-from is %q; it must be an IP address, or a network such as 10.0.0.0/8", f.prefix, text)
		}
		cfg.AllowFrom = append(cfg.AllowFrom, network)
	}
	return cfg, checkHostNames("--"+f.prefix+"allow-host", f.hosts)
}

// uiFlags holds the broker's flags for the admin UI.
type uiFlags struct {
	enabled  bool
	visitors visitorFlags
	cfg      adminui.Config // set by check
}

func (f *uiFlags) define(flags *pflag.FlagSet) {
	flags.BoolVar(&f.enabled, "admin-ui", true, "serve the admin UI at /admin/ on the HTTP port; without an access list, only to this machine")
	f.visitors.define(flags, "admin-")
}

// check validates the flags.
func (f *uiFlags) check() (err error) {
	f.cfg, err = f.visitors.config()
	return err
}

// open returns the value of server.Config.AdminUI. With hasTokens, the UI passes the visitors'
// tokens to the other nodes, and does so only over TLS if this node offers HTTPS.
func (f *uiFlags) open(secure server.TLSConfig, hasTokens bool) func(http.Handler, func(*http.Request) bool) http.Handler {
	if !f.enabled {
		return nil
	}
	cfg := f.cfg
	transport := direct.Transport(nil)
	if secure.Certificates != nil {
		transport.DialTLSContext = func(ctx context.Context, _, address string) (net.Conn, error) { return dialNode(ctx, secure, address) }
	}
	cfg.Client = &http.Client{Transport: &httpsTransport{next: transport, always: hasTokens && secure.HTTPSAddress != ""}}
	cfg.BasePath = server.AdminUIPath
	return func(api http.Handler, knowsHost func(*http.Request) bool) http.Handler {
		cfg.Local, cfg.KnowsHost = api, knowsHost
		return adminui.New(cfg)
	}
}

// handshakeLimit is how long dialNode may take.
const handshakeLimit = 10 * time.Second

// dialNode connects to the HTTPS port of another node. It trusts the authority of this node's
// clients and those of the system, and presents this node's certificate only if one is required.
func dialNode(ctx context.Context, secure server.TLSConfig, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, handshakeLimit)
	defer cancel()
	dialer := tls.Dialer{Config: secure.Certificates.ClientConfig()}
	if secure.ClientAuth != tls.RequireAnyClientCert && secure.ClientAuth != tls.RequireAndVerifyClientCert {
		dialer.Config.Certificates, dialer.Config.GetClientCertificate = nil, nil
	}
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if errors.As(err, new(x509.UnknownAuthorityError)) && dialer.Config.RootCAs != nil {
		dialer.Config.RootCAs = nil
		return dialer.DialContext(ctx, "tcp", address)
	}
	return conn, err
}
