package command

import (
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"pestle/broker/nsq"
	"pestle/broker/server"
	"pestle/internal/certs"
)

// transportFlags holds nsqd's flags for TLS and compression.
type transportFlags struct {
	files                                  certs.Files
	https, policy, minVersion, tlsRequired string

	snappy, deflate bool
	maxDeflateLevel int64
}

var clientAuthPolicies = map[string]tls.ClientAuthType{
	"":                tls.NoClientCert,
	"require":         tls.RequireAnyClientCert,
	"require-verify":  tls.RequireAndVerifyClientCert,
	"verify-if-given": tls.VerifyClientCertIfGiven,
}

// tlsVersions has nsqd's values of --tls-min-version. Those before TLS 1.2 map to 0.
var tlsVersions = map[string]uint16{
	"ssl3.0": 0, "tls1.0": 0, "tls1.1": 0,
	"": tls.VersionTLS12, "tls1.2": tls.VersionTLS12, "tls1.3": tls.VersionTLS13,
}

func (f *transportFlags) define(flags *pflag.FlagSet) {
	flags.StringVar(&f.files.Cert, "tls-cert", "", "PEM `file` of the certificate for clients and HTTPS; reloaded when it changes and on SIGHUP")
	flags.StringVar(&f.files.Key, "tls-key", "", "PEM `file` of the certificate's key")
	flags.StringVar(&f.files.CA, "tls-root-ca-file", "", "PEM `file` of the authorities that sign client certificates")
	flags.StringVar(&f.policy, "tls-client-auth-policy", "", "`policy` for client certificates: require-verify, require (any certificate) or verify-if-given; the first two imply --tls-required")
	flags.StringVar(&f.tlsRequired, "tls-required", "false", "`mode` for clients without TLS: true refuses them, tcp-https still allows plain HTTP, and false allows all")
	flags.Lookup("tls-required").NoOptDefVal = "true"
	flags.StringVar(&f.minVersion, "tls-min-version", "tls1.2", "oldest TLS `version` to accept: tls1.2 or tls1.3")
	flags.StringVar(&f.https, "https-address", "127.0.0.1:4152", "`host:port` to listen on for HTTPS if there is a --tls-cert; empty for none; the default follows the host of --http-address")
	flags.BoolVar(&f.snappy, "snappy", true, "let clients ask for Snappy compression")
	flags.BoolVar(&f.deflate, "deflate", true, "let clients ask for deflate compression")
	flags.Int64Var(&f.maxDeflateLevel, "max-deflate-level", 6, "highest deflate `level` that a client can get, from 1 to 9")
}

// required returns whether NSQ clients and HTTP clients must use TLS.
func (f *transportFlags) required() (tcp, http bool, err error) {
	if strings.EqualFold(f.tlsRequired, "tcp-https") {
		return true, false, nil
	}
	all, err := strconv.ParseBool(f.tlsRequired)
	if err != nil {
		return false, false, fmt.Errorf("--tls-required is %q; it must be true, false or tcp-https", f.tlsRequired)
	}
	all = all || strings.HasPrefix(f.policy, "require") // or a client could avoid the policy by not using TLS
	return all, all, nil
}

// set validates the flags, and sets what clients may negotiate.
func (f *transportFlags) set(limits *nsq.Limits) error {
	tcp, http, err := f.required()
	auth, knownPolicy := clientAuthPolicies[f.policy]
	_, knownVersion := tlsVersions[strings.ToLower(f.minVersion)]
	switch {
	case err != nil:
		return err
	case !knownPolicy:
		return fmt.Errorf("--tls-client-auth-policy is %q; it must be require-verify, require or verify-if-given", f.policy)
	case !knownVersion:
		return fmt.Errorf("--tls-min-version is %q; it must be tls1.2 or tls1.3", f.minVersion)
	case f.maxDeflateLevel < 1 || f.maxDeflateLevel > 9:
		return fmt.Errorf("--max-deflate-level is %d; it must be 1 to 9", f.maxDeflateLevel)
	case (f.files.Cert == "") != (f.files.Key == ""):
		return errors.New("--tls-cert and --tls-key must be given together")
	case f.files.Cert == "" && (tcp || auth != tls.NoClientCert):
		return errors.New("--tls-required and --tls-client-auth-policy need a certificate; give --tls-cert and --tls-key")
	case auth >= tls.VerifyClientCertIfGiven && f.files.CA == "":
		return fmt.Errorf("--tls-client-auth-policy=%s needs --tls-root-ca-file; with the system's authorities, the certificate of any web site could be accepted", f.policy)
	case http && f.https == "":
		return errors.New("TLS is required and --https-address is empty, so no HTTP request could be served; give an address, or use --tls-required=tcp-https")
	}
	limits.TLS, limits.TLSRequired = f.files.Cert != "", tcp
	limits.Snappy, limits.Deflate, limits.MaxDeflateLevel = f.snappy, f.deflate, f.maxDeflateLevel
	return nil
}

// open loads the certificates, and warns about flags that do less than they seem to. The
// flags must have passed set.
func (f *transportFlags) open(flags *pflag.FlagSet, log *slog.Logger) (server.TLSConfig, error) {
	if f.files.Cert == "" {
		if f.files.CA != "" && !flags.Changed("auth-http-address") || f.https != "" && flags.Changed("https-address") {
			log.Warn("--https-address and --tls-root-ca-file have no effect without --tls-cert and --tls-key")
		}
		return server.TLSConfig{}, nil
	}
	cfg := server.TLSConfig{ClientAuth: clientAuthPolicies[f.policy], MinVersion: tlsVersions[strings.ToLower(f.minVersion)], HTTPSAddress: f.https}
	_, cfg.HTTPSOnly, _ = f.required()
	if cfg.MinVersion == 0 {
		log.Warn("versions before TLS 1.2 are not accepted, whatever --tls-min-version says", "requested", f.minVersion)
	}
	if cfg.ClientAuth == tls.RequireAnyClientCert {
		log.Warn("--tls-client-auth-policy=require accepts any certificate, even a self-signed one; use require-verify to authenticate clients")
	} else if cfg.ClientAuth == tls.NoClientCert && f.files.CA != "" {
		log.Warn("clients are not asked for a certificate, because --tls-root-ca-file is given without --tls-client-auth-policy")
	}
	var err error
	if cfg.Certificates, err = certs.Open("client", f.files, log); err != nil {
		return cfg, fmt.Errorf("TLS: %w", err)
	}
	return cfg, nil
}
