//det:ring0

package target

import (
	"slices"
	"strings"
)

// Auth says how clients log in to external brokers. It holds the names of variables and the
// absolute paths of files, never a secret. Each process reads the secrets itself.
type Auth struct {
	User            string `json:"user,omitempty"`
	PasswordEnv     string `json:"password_env,omitempty"`
	PasswordFile    string `json:"password_file,omitempty"`
	TokenEnv        string `json:"token_env,omitempty"`
	TokenFile       string `json:"token_file,omitempty"`
	Mechanism       string `json:"mechanism,omitempty"`        // The SASL mechanism; "" means SASLPlain.
	CredentialsFile string `json:"credentials_file,omitempty"` // A NATS user's JWT and seed.
	VHost           string `json:"vhost,omitempty"`            // RabbitMQ's virtual host; "" means /.

	TLS        bool   `json:"tls,omitempty"`         // Whether clients use TLS. The next five fields imply it.
	CA         string `json:"ca,omitempty"`          // PEM file of the trusted authorities; "" means the system's.
	Cert       string `json:"cert,omitempty"`        // PEM file of the client certificate.
	Key        string `json:"key,omitempty"`         // PEM file of the private key of Cert.
	ServerName string `json:"server_name,omitempty"` // The name to verify; "" means the host of each broker's address.
	SkipVerify bool   `json:"skip_verify,omitempty"`

	// PlainHTTP says that the HTTP API has no TLS, although the client port has.
	PlainHTTP bool `json:"plain_http,omitempty"`
}

// The values of Auth.Mechanism.
const (
	SASLPlain   = "plain"
	SCRAMSHA256 = "scram-sha-256"
	SCRAMSHA512 = "scram-sha-512"
)

// Mechanisms lists the values of Auth.Mechanism.
func Mechanisms() []string { return []string{SASLPlain, SCRAMSHA256, SCRAMSHA512} }

// Variables returns the names of the environment variables that a client reads. a may be nil.
func (a *Auth) Variables() []string {
	if a == nil {
		return nil
	}
	return distinctNonEmpty(a.PasswordEnv, a.TokenEnv)
}

// Files returns the paths of the files that a client reads. a may be nil.
func (a *Auth) Files() []string {
	if a == nil {
		return nil
	}
	return distinctNonEmpty(a.PasswordFile, a.TokenFile, a.CredentialsFile, a.CA, a.Cert, a.Key)
}

func distinctNonEmpty(all ...string) (list []string) {
	for _, s := range all {
		if s != "" && !slices.Contains(list, s) {
			list = append(list, s)
		}
	}
	return list
}

// UsesTLS reports whether clients connect with TLS. a may be nil.
func (a *Auth) UsesTLS() bool {
	return a != nil && (a.TLS || a.SkipVerify || a.CA != "" || a.Cert != "" || a.ServerName != "")
}

// Logins lists the credentials that a system's protocol has. TLS works with every system, if
// need be through a tunnel in front of it.
type Logins struct {
	// Advice is a clause that says how to log in, for errors.
	Advice string

	Password        bool // a user with a password
	PasswordAlone   bool // a password without a user
	Token           bool
	SCRAM           bool
	CredentialsFile bool
	VHost           bool
}

// checkAuth validates target.auth. It returns the first invalid key and the reason.
func (t Target) checkAuth(k Kind) (key, why string) {
	a, can := t.Auth, k.Logins
	if a == nil {
		return "", ""
	}
	if len(t.Running) == 0 {
		return "target.auth", "applies only to brokers that Pestle does not configure itself; list them under target.running"
	}
	if t.Description != nil { // its client program gets every value
		can = Logins{Password: true, PasswordAlone: true, Token: true, SCRAM: true, CredentialsFile: true, VHost: true}
	}
	password, token := secretKey("password", a.PasswordEnv, a.PasswordFile), secretKey("token", a.TokenEnv, a.TokenFile)
	lacks := "does not apply to " + k.Name + ": " + can.Advice
	const notName = "must be the name of an environment variable, such as BROKER_SECRET, without a $ and not its value"
	for _, rule := range []struct {
		broken   bool
		key, why string
	}{
		{a.User != "" && !can.Password, "user", lacks},
		{password != "" && !can.Password, password, lacks},
		{token != "" && !can.Token, token, lacks},
		{a.Mechanism != "" && !slices.Contains(Mechanisms(), a.Mechanism), "mechanism", "must be " + alternatives(Mechanisms())},
		{a.Mechanism != "" && (!can.Password || a.Mechanism != SASLPlain && !can.SCRAM), "mechanism", a.Mechanism + " " + lacks},
		{a.CredentialsFile != "" && !can.CredentialsFile, "credentials_file", lacks},
		{a.VHost != "" && !can.VHost, "vhost", "does not apply to " + k.Name + ", which has no virtual hosts"},
		{!validVariable(a.PasswordEnv), "password_env", notName},
		{!validVariable(a.TokenEnv), "token_env", notName},
		{a.PasswordEnv != "" && a.PasswordFile != "", "password_file", "cannot be used with password_env; remove one of them"},
		{a.TokenEnv != "" && a.TokenFile != "", "token_file", "cannot be used with token_env; remove one of them"},
		{password != "" && token != "", token, "cannot be used with " + password + "; remove one of them"},
		{a.CredentialsFile != "" && password+token != "", "credentials_file", "cannot be used with " + password + token + "; remove one of them"},
		{a.User != "" && password == "", "user", "also needs password_env or password_file"},
		{a.User == "" && password != "" && !can.PasswordAlone, password, "also needs target.auth.user"},
		{a.Mechanism != "" && password == "", "mechanism", "also needs user, and password_env or password_file"},
		{a.Cert != "" && a.Key == "", "cert", "also needs target.auth.key, which may name the same file"},
		{a.Key != "" && a.Cert == "", "key", "also needs target.auth.cert"},
		{a.SkipVerify && a.CA != "", "skip_verify", "cannot be used with ca, which it would ignore; remove one of them"},
		{a.PlainHTTP && !k.HTTP, "plain_http", "does not apply to " + k.Name + ", which has no separate HTTP API"},
	} {
		if rule.broken {
			return "target.auth." + rule.key, rule.why
		}
	}
	return "", ""
}

// secretKey returns the key that names a secret's source, or "" if there is none.
func secretKey(secret, variable, file string) string {
	switch {
	case variable != "":
		return secret + "_env"
	case file != "":
		return secret + "_file"
	}
	return ""
}

// validVariable reports whether name is empty or can be the name of a shell variable.
func validVariable(name string) bool {
	const digits = "0123456789"
	return strings.Trim(name, digits+"_ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz") == "" && strings.IndexAny(name, digits) != 0
}
