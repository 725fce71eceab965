package testcluster

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/testcontainers/testcontainers-go"
)

// defaultTimeout is long enough for an election and a restart on a very busy machine.
const defaultTimeout = time.Minute

// Option is a setting of the whole cluster. Run also takes the options of Testcontainers,
// such as WithEnv and WithFiles, and applies them to the container of every broker. Options
// for a container's network, ports or name do not apply.
type Option func(*settings) error

// Customize makes Option a testcontainers.ContainerCustomizer. It changes nothing.
func (Option) Customize(*testcontainers.GenericContainerRequest) error { return nil }

// settings is the result of all options.
type settings struct {
	nodes     int
	topics    []topic
	flags     []string
	tls       bool
	timeout   time.Duration
	container []testcontainers.ContainerCustomizer // options of Testcontainers for each broker
}

// topic is a topic to create at the start, with its channels.
type topic struct {
	name     string
	channels []string
}

func newSettings(opts []testcontainers.ContainerCustomizer) (settings, error) {
	s := settings{nodes: 1, timeout: defaultTimeout}
	for _, opt := range opts {
		own, ok := opt.(Option)
		if !ok {
			s.container = append(s.container, opt)
		} else if err := own(&s); err != nil {
			return settings{}, err
		}
	}
	s.container = append(s.container, shareFiles())
	return s, nil
}

// shareFiles returns an option that gives every broker the whole content of the files that
// earlier options have given as readers. Otherwise the first broker would use up each reader.
func shareFiles() testcontainers.CustomizeRequestOption {
	var mu sync.Mutex
	contents := map[int][]byte{} // by position in the request, which is the same for all brokers
	return func(req *testcontainers.GenericContainerRequest) error {
		mu.Lock()
		defer mu.Unlock()
		for i, file := range req.Files {
			if file.Reader == nil {
				continue
			}
			if _, ok := contents[i]; !ok {
				content, err := io.ReadAll(file.Reader)
				if err != nil {
					return fmt.Errorf("read the content of %s: %w", file.ContainerFilePath, err)
				}
				contents[i] = content
			}
			req.Files[i].Reader = bytes.NewReader(contents[i])
		}
		return nil
	}
}

// WithNodes sets the number of brokers: 1, which is the default, 3 or 5.
func WithNodes(n int) Option {
	return func(s *settings) error {
		if n != 1 && n != 3 && n != 5 {
			return fmt.Errorf("option WithNodes(%d): a cluster has 1, 3 or 5 nodes", n)
		}
		s.nodes = n
		return nil
	}
}

// WithTopic creates a topic and its channels before Run returns. It may be repeated.
func WithTopic(name string, channels ...string) Option {
	return func(s *settings) error {
		s.topics = append(s.topics, topic{name, slices.Clone(channels)})
		return nil
	}
}

// WithFlags passes flags of `pestle broker` to every node, such as "--msg-timeout=2s". It
// refuses the flags that this package sets: a node's ID, addresses and data directory.
func WithFlags(flags ...string) Option {
	reserved := []string{
		"node-id", "cluster", "join", "data-path", "tcp-address", "http-address", "peer-address",
		"broadcast-address", "broadcast-tcp-port", "broadcast-http-port",
	}
	return func(s *settings) error {
		for _, flag := range flags {
			name, _, _ := strings.Cut(strings.TrimLeft(flag, "-"), "=")
			if strings.HasPrefix(flag, "-") && slices.Contains(reserved, name) {
				return fmt.Errorf("option WithFlags(%q): the package sets --%s for each node; leave it out", flag, name)
			}
		}
		s.flags = append(s.flags, flags...)
		return nil
	}
}

// WithTLS gives the brokers a certificate, and makes them refuse NSQ clients that do not use
// TLS. Cluster.TLSConfig trusts that certificate. The HTTP API stays in plain text.
func WithTLS() Option {
	return func(s *settings) error {
		s.tls = true
		return nil
	}
}

// WithTimeout limits each call that waits for the brokers, such as Node.Start and
// Cluster.WaitDrained. The default is one minute. A context can set an earlier deadline.
func WithTimeout(d time.Duration) Option {
	return func(s *settings) error {
		if d <= 0 {
			return fmt.Errorf("option WithTimeout(%s): the timeout must be positive", d)
		}
		s.timeout = d
		return nil
	}
}
