package images

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"maps"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"
)

// This file fills in target.auth.

// secretVariable stands for a secret that is not the value of one of the broker's variables.
const secretVariable = "PESTLE_BROKER_SECRET"

// logIn records a login. An empty password is one that the broker's settings do not reveal.
func (b *broker) logIn(user, password string) {
	if known := b.clientLogin(); password == "" && known != nil {
		user = known.Username()
		password, _ = known.Password()
	}
	b.Auth.User, b.Auth.PasswordEnv = user, b.nameSecret(password)
}

// nameSecret records the secret, and returns the variable under which a run finds it.
func (b *broker) nameSecret(secret string) string {
	if b.Secret = secret; secret == "" {
		b.warn("The project does not have the brokers' password or token in plain text. Set " + secretVariable + " to it before the run.")
		return secretVariable
	}
	for _, name := range slices.Sorted(maps.Keys(b.Env)) {
		if b.Env[name] == secret && matches(`(?i)^[a-z_]*(PASS|PW|SECRET|TOKEN|AUTH)\w*$`, name) {
			return name
		}
	}
	return secretVariable
}

var urlWithPassword = regexp.MustCompile(`\w+://[^\s/:@]*:[^\s/@]+@[\w.-]+`)

// clientLogin returns the login in a URL with which a service reaches the broker, or nil.
func (b *broker) clientLogin() *url.Userinfo {
	for _, c := range b.project {
		for _, text := range urlWithPassword.FindAllString(c.Text(), -1) {
			if u, err := url.Parse(text); err == nil && c.Image != b.Image && b.NamedIn(u.Host) {
				return u.User
			}
		}
	}
	return nil
}

// needFiles refuses a broker whose settings name a file that the project should bind, but lacks.
func (b *broker) needFiles(paths ...string) {
	for _, name := range paths {
		if source := b.Missing(name); source != "" {
			b.refuse("needs the file %s, which does not exist; create it as you do before docker compose up", source)
		}
	}
}

func certificateIn(f File) *x509.Certificate {
	for block, rest := pem.Decode([]byte(f.Text)); block != nil; block, rest = pem.Decode(rest) {
		if cert, err := x509.ParseCertificate(block.Bytes); err == nil {
			return cert
		}
	}
	return nil
}

// useTLS records how to reach a TLS listener at the broker's address. certFile is the path of its
// certificate, and mutual says that clients need one too.
func (b *broker) useTLS(certFile string, mutual bool) {
	b.needFiles(certFile)
	files := slices.Clone(b.Files())
	for _, c := range b.project {
		if c.Image != b.Image && b.NamedIn(c.Text()) { // a client
			files = append(files, c.Files()...)
		}
	}
	files = slices.DeleteFunc(files, func(f File) bool { return f.Source == "" || !strings.Contains(f.Text, "-----BEGIN") })
	if own := certificateIn(b.file(certFile)); own != nil {
		name := ""
		if own.VerifyHostname(hostOf(b.node.Address)) != nil && len(own.DNSNames) > 0 {
			name = strings.Replace(own.DNSNames[0], "*", "broker", 1)
		}
		for _, f := range files {
			if ca := certificateIn(f); ca != nil && own.CheckSignatureFrom(ca) == nil && own.VerifyHostname(cmp.Or(name, hostOf(b.node.Address))) == nil {
				b.Auth.CA, b.Auth.ServerName = f.Source, name
			}
		}
	}
	if b.Auth.SkipVerify = b.Auth.CA == ""; !mutual {
		return
	}
	if b.Auth.Cert, b.Auth.Key = clientPair(files); b.Auth.Cert == "" {
		b.refuse("requires a client certificate, but binds none in PEM form, and Pestle cannot read JKS or PKCS #12 key stores; export a client's certificate and unencrypted key as PEM files into a directory that the service binds, or add a listener without client certificates")
	}
}

// clientPair returns the paths of a certificate that a client may use and of its key, if there are any.
func clientPair(files []File) (certFile, keyFile string) {
	best := 0
	for _, f := range files {
		cert := certificateIn(f)
		if cert == nil || len(cert.ExtKeyUsage) > 0 && !slices.Contains(cert.ExtKeyUsage, x509.ExtKeyUsageClientAuth) {
			continue
		}
		rank := 2
		if cert.IsCA {
			rank = 1
		} else if strings.Contains(path.Base(f.Path), "client") {
			rank = 3
		}
		for _, key := range files {
			if _, err := tls.X509KeyPair([]byte(f.Text), []byte(key.Text)); err == nil && rank > best {
				certFile, keyFile, best = f.Source, key.Source, rank
			}
		}
	}
	return certFile, keyFile
}
