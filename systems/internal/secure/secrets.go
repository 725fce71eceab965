package secure

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"pestle/internal/form"
	"pestle/internal/textfile"
)

// maxSecret is the size of the largest file with a password or token, in bytes.
const maxSecret = 64 << 10

// Password reads the password. It is "" if the endpoint has none.
func (e Endpoint) Password() (string, error) {
	return readSecret("target.auth.password", e.PasswordEnv, e.PasswordFile)
}

// Token reads the token. It is "" if the endpoint has none.
func (e Endpoint) Token() (string, error) {
	return readSecret("target.auth.token", e.TokenEnv, e.TokenFile)
}

func readSecret(key, variable, file string) (string, error) {
	if variable != "" {
		if secret := os.Getenv(variable); secret != "" {
			return secret, nil
		}
		return "", fmt.Errorf("%s_env: the variable %s is not set, or is empty", key, variable)
	}
	if file == "" {
		return "", nil
	}
	data, err := form.ReadBounded(file, maxSecret)
	if err != nil {
		return "", fmt.Errorf("%s_file: %w", key, err)
	}
	secret := strings.TrimRight(string(textfile.Decode(data)), "\n")
	switch {
	case secret == "":
		return "", fmt.Errorf("%s_file: %s is empty", key, file)
	case strings.ContainsRune(secret, 0):
		return "", fmt.Errorf("%s_file: %s: %s", key, file, textfile.NotText)
	}
	return secret, nil
}

// CheckSources returns an error if one of the endpoint's variables or files is unusable.
func (e Endpoint) CheckSources() error {
	_, password := e.Password()
	_, token := e.Token()
	_, credentials := readSecret("target.auth.credentials", "", e.CredentialsFile)
	_, certificates := e.Config()
	return errors.Join(password, token, credentials, certificates)
}
