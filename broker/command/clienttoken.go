package command

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"unicode"

	"github.com/spf13/pflag"

	"pestle/internal/format"
	"pestle/internal/secret"
	"pestle/internal/textfile"
)

// maxTokenFile is the size limit of --token-file, in bytes.
const maxTokenFile = 64 << 10

// tokenFlags holds the flags that give a command its token.
type tokenFlags struct{ token, tokenFile string }

func (t *tokenFlags) define(flags *pflag.FlagSet) {
	flags.StringVar(&t.token, "token", "", "`token` for a broker with access control; other users of this machine can see it, so prefer --token-file (default: $PESTLE_TOKEN)")
	flags.StringVar(&t.tokenFile, "token-file", "", "`file` that holds the token (default: $PESTLE_TOKEN_FILE)")
}

// secret returns the token, or "" if there is none. A flag overrides the environment. Errors
// do not quote the token.
func (t *tokenFlags) secret() (string, error) {
	token, file := t.token, t.tokenFile
	if token == "" && file == "" {
		token, file = os.Getenv("PESTLE_TOKEN"), os.Getenv("PESTLE_TOKEN_FILE")
	}
	if token != "" && file != "" {
		return "", errors.New("give the token either directly (--token, PESTLE_TOKEN) or in a file (--token-file, PESTLE_TOKEN_FILE), not both")
	}
	if file != "" {
		data, err := textfile.Read(file, maxTokenFile)
		if err != nil {
			return "", fmt.Errorf("read the token file: %s", secret.HideTokens(err.Error()))
		}
		token = string(textfile.Decode(data))
		if strings.TrimSpace(token) == "" {
			return "", fmt.Errorf("the token file %s is empty", file)
		}
	}
	if token = strings.TrimSpace(token); strings.ContainsFunc(token, unicode.IsControl) {
		return "", errors.New("the token must be one line, as pestle token create prints it")
	}
	return token, nil
}

// tokenArguments returns --token-file after a space, if it was given, for a command line that
// the user can copy. The token itself is never printed.
func (t *tokenFlags) tokenArguments() string {
	if t.tokenFile == "" {
		return ""
	}
	return " --token-file " + format.Quoted(t.tokenFile)
}

// bearerTransport adds a token to the requests that have no credentials.
type bearerTransport struct {
	next  http.RoundTripper
	token string
}

func (b bearerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if b.token != "" && r.Header.Get("Authorization") == "" && r.Response == nil { // a redirect may lead to another server
		r = r.Clone(r.Context())
		r.Header.Set("Authorization", "Bearer "+b.token)
	}
	return b.next.RoundTrip(r)
}
