//det:ring0

package scenarios

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"pestle/internal/form"
	"pestle/systems/target"
)

const (
	authKey     = "target.auth"
	maxAuthName = 255 // bytes in the name of a user, a variable, a virtual host or a server
)

func authKeys() []form.Key {
	name := func(key, about string) form.Key {
		return form.Key{Path: authKey + "." + key, Shape: form.Text, Hi: maxAuthName, About: about}
	}
	file := func(key, about string) form.Key {
		return form.Key{Path: authKey + "." + key, Shape: form.Text, Hi: maxPath, About: about}
	}
	flag := func(key, about string) form.Key {
		return form.Key{Path: authKey + "." + key, Shape: form.Choice, Choices: []string{"false", "true"}, Verbatim: true, About: about}
	}
	return []form.Key{
		{Path: authKey, Shape: form.Map, About: "The credentials and TLS settings for the brokers of target.running. It names variables and files, so that no secret is stored. A relative path starts at the scenario's directory."},
		name("user", "The user to log in as."),
		name("password_env", "The name of the environment variable that holds the password."),
		file("password_file", "The file that holds the password. A final line break is ignored."),
		name("token_env", "The name of the environment variable that holds the token."),
		file("token_file", "The file that holds the token. A final line break is ignored."),
		{Path: authKey + ".mechanism", Shape: form.Choice, Choices: target.Mechanisms(), About: "The SASL mechanism for the password. The default is plain."},
		file("credentials_file", "For nats: a credentials file, with a user's JWT and seed."),
		name("vhost", "For rabbitmq and rabbitmq-stream: the virtual host. The default is /."),
		flag("tls", "Whether clients connect with TLS. The keys ca, cert, server_name and skip_verify imply it."),
		file("ca", "The PEM file of the authorities that sign the brokers' certificates. The default is the system's authorities."),
		file("cert", "The PEM file of a client certificate."),
		file("key", "The PEM file of the client certificate's private key, not encrypted."),
		name("server_name", "The name that the brokers' certificates must have. The default is the host of each address."),
		flag("skip_verify", "Whether any certificate is accepted from a broker."),
		flag("plain_http", "Whether credentials go to the brokers' HTTP API without TLS, although clients use TLS."),
	}
}

// bindAuth returns the value of target.auth, or nil. locate returns the absolute path of the
// file that a key names, or "".
func (s Scenario) bindAuth(locate func(key string) string) (*target.Auth, error) {
	text := func(key string) string { return s.file.Text(authKey + "." + key) }
	file := func(key string) string { return locate(authKey + "." + key) }
	a := &target.Auth{
		User: text("user"), PasswordEnv: text("password_env"), PasswordFile: file("password_file"),
		TokenEnv: text("token_env"), TokenFile: file("token_file"), Mechanism: text("mechanism"),
		CredentialsFile: file("credentials_file"), VHost: text("vhost"),
		TLS: text("tls") == "true", CA: file("ca"), Cert: file("cert"), Key: file("key"),
		ServerName: text("server_name"), SkipVerify: text("skip_verify") == "true", PlainHTTP: text("plain_http") == "true",
	}
	if text("tls") == "false" && a.UsesTLS() {
		return nil, s.contradiction(authKey+".tls", "is false, but ca, cert, server_name and skip_verify need TLS; remove them, or remove tls")
	}
	if *a == (target.Auth{}) {
		return nil, nil
	}
	return a, nil
}

// checkMisplacedAuth points to the right key if a scenario has a secret, a URL in place of an
// address, or a key of target.auth elsewhere. It must run before form.Check, whose errors quote
// the value.
func checkMisplacedAuth(root *form.Node) error {
	t := root.At("target")
	running, _ := t.At("running").Items()
	err := firstError(misplacedAuthIn(t, "target", len(running) > 0), misplacedAuthIn(t.At("auth"), authKey, false))
	for i, n := range running {
		err = firstError(err, misplacedAuthIn(n, "target.running."+strconv.Itoa(i), true))
	}
	return err
}

// misplacedAuthIn checks one mapping. external says that it describes external brokers.
func misplacedAuthIn(mapping *form.Node, path string, external bool) (err error) {
	refuse := func(key, why string) {
		if n := mapping.At(key); n != nil {
			where := n.Where()
			if strings.HasPrefix(where, "--set ") {
				where, _, _ = strings.Cut(where, "=")
			}
			err = firstError(err, fmt.Errorf("%s: %s.%s %s", where, path, key, why))
		}
	}
	const stored = "would store a secret with every run; "
	for _, secret := range []string{"password", "token"} {
		refuse(secret, fmt.Sprintf(stored+"name a variable in target.auth.%s_env, or a file in target.auth.%[1]s_file", secret))
	}
	for _, key := range []string{"ca", "cert", "key", "credentials_file"} {
		if text, _ := mapping.At(key).Scalar(); strings.Contains(text, "-----BEGIN") {
			refuse(key, "must be the path of a file, not its content")
		}
	}
	for _, key := range []string{"address", "http"} {
		address, _ := mapping.At(key).Scalar()
		scheme, _, _ := strings.Cut(address, "://")
		const useTLS = "for TLS, set target.auth.tls: true or target.auth.ca"
		if strings.Contains(address, "@") {
			refuse(key, stored+"write host:port, and set target.auth.user and target.auth.password_env, or token_env; "+useTLS)
		} else if slices.Contains([]string{"rediss", "valkeys", "amqps", "https", "tls", "ssl", "sasl_ssl", "rabbitmq-stream+tls"}, strings.ToLower(scheme)) {
			refuse(key, "must be host:port, without "+scheme+"://; "+useTLS)
		}
	}
	refuse("username", "is not a key; write target.auth.user")
	for _, k := range authKeys()[1:] {
		if key := strings.TrimPrefix(k.Path, authKey+"."); external && !mapping.At(key).Says("off") {
			refuse(key, "does not apply here; for the brokers of target.running, write "+k.Path)
		}
	}
	return err
}
