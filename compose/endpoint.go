package compose

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/docker/docker/client"
)

// defaultContext is the name that the docker command uses for DOCKER_HOST, or
// for the default socket if that variable is empty.
const defaultContext = "default"

// endpoint chooses the engine as the docker command does: DOCKER_HOST, then the
// context in DOCKER_CONTEXT, then the current context of the configuration,
// then the default socket. It returns the context's name and the client options.
func endpoint() (name string, options []client.Opt, err error) {
	fromEnv := []client.Opt{client.FromEnv}
	if host := os.Getenv(client.EnvOverrideHost); host != "" {
		if !isSupported(host) {
			return "", nil, fmt.Errorf("DOCKER_HOST is %q, and %s, and set DOCKER_HOST to that", host, onlySockets)
		}
		return defaultContext, fromEnv, nil
	}
	home, _ := os.UserHomeDir() // without a home directory there is no configuration to find
	dir := cmp.Or(os.Getenv("DOCKER_CONFIG"), filepath.Join("/", home, ".docker"))
	if name = os.Getenv("DOCKER_CONTEXT"); name == "" {
		var config struct{ CurrentContext string }
		err := readJSON(filepath.Join(dir, "config.json"), &config)
		if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission) {
			return "", nil, fmt.Errorf("find the current Docker context: %w; repair that file, or set DOCKER_HOST", err)
		}
		name = config.CurrentContext
	}
	if name == "" || name == defaultContext {
		return defaultContext, fromEnv, nil
	}
	options, err = contextOptions(dir, name)
	return name, options, err
}

const onlySockets = "only unix:// and tcp:// engines are supported; forward its socket with ssh -L"

// isSupported reports whether the client can reach an address. It would send HTTP to any other.
func isSupported(host string) bool {
	return strings.HasPrefix(host, "unix://") || strings.HasPrefix(host, "tcp://")
}

// contextOptions reads a context from the store in Docker's configuration directory.
func contextOptions(dir, name string) ([]client.Opt, error) {
	id := fmt.Sprintf("%x", sha256.Sum256([]byte(name)))
	var meta struct {
		Endpoints struct{ Docker struct{ Host string } }
	}
	if err := readJSON(filepath.Join(dir, "contexts", "meta", id, "meta.json"), &meta); err != nil {
		return nil, fmt.Errorf("read the Docker context %q: %w; choose one that `docker context ls` lists, or set DOCKER_HOST", name, err)
	}
	host := meta.Endpoints.Docker.Host
	if !isSupported(host) {
		return nil, fmt.Errorf("the Docker context %q points to %q, and %s, choose another with `docker context use`, or set DOCKER_HOST", name, host, onlySockets)
	}
	options := []client.Opt{client.WithHost(host), client.WithVersionFromEnv()}
	tlsFile := func(file string) string {
		path := filepath.Join(dir, "contexts", "tls", id, "docker", file)
		if _, err := os.Stat(path); err != nil {
			return ""
		}
		return path
	}
	if ca, cert := tlsFile("ca.pem"), tlsFile("cert.pem"); ca != "" || cert != "" {
		options = append(options, client.WithTLSClientConfig(ca, cert, tlsFile("key.pem")))
	}
	return options, nil
}

// readJSON decodes a file. An empty file leaves value unchanged.
func readJSON(path string, value any) error {
	text, err := os.ReadFile(path)
	if err != nil || strings.TrimSpace(string(text)) == "" {
		return err
	}
	if err := json.Unmarshal(text, value); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}
