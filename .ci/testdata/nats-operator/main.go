// Command nats-operator writes operator.conf for a NATS server in operator mode, and user.creds
// for a user with JetStream.
//
//	go run main.go DIRECTORY
package main

import (
	"encoding/base64"
	"fmt"
	"log"
	"os"
	"path/filepath"

	"github.com/nats-io/nkeys"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func jwt(issuer, subject nkeys.KeyPair, claims string) string {
	encode := base64.RawURLEncoding.EncodeToString
	body := fmt.Appendf(nil, `{"iat":1,"iss":%q,"sub":%q,"nats":{"version":2,%s}}`, must(issuer.PublicKey()), must(subject.PublicKey()), claims)
	signed := encode([]byte(`{"typ":"JWT","alg":"ed25519-nkey"}`)) + "." + encode(body)
	return signed + "." + encode(must(issuer.Sign([]byte(signed))))
}

func main() {
	const alg = nkeys.AlgEd25519
	operator, user := must(nkeys.CreateOperator(alg)), must(nkeys.CreateUser(alg))
	system, account := must(nkeys.CreateAccount(alg)), must(nkeys.CreateAccount(alg))
	const unlimited = `"subs":-1,"data":-1,"payload":-1`
	const limits = `"type":"account","limits":{"conn":-1,"imports":-1,"exports":-1,"wildcards":true,` + unlimited
	for name, text := range map[string]string{
		"operator.conf": fmt.Sprintf("operator: %q\nsystem_account: %s\nresolver: MEMORY\nresolver_preload: {%[2]s: %q, %s: %q}\n",
			jwt(operator, operator, `"type":"operator"`), must(system.PublicKey()), jwt(operator, system, limits+"}"),
			must(account.PublicKey()), jwt(operator, account, limits+`,"disk_storage":-1,"streams":-1,"consumer":-1}`)),
		"user.creds": fmt.Sprintf("-----BEGIN NATS USER JWT-----\n%s\n------END NATS USER JWT------\n\n-----BEGIN USER NKEY SEED-----\n%s\n------END USER NKEY SEED------\n",
			jwt(account, user, `"type":"user",`+unlimited), must(user.Seed())),
	} {
		if err := os.WriteFile(filepath.Join(os.Args[1], name), []byte(text), 0o600); err != nil {
			log.Fatal(err)
		}
	}
}
