package nats

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"pestle/systems"
)

// The user of the system account, which requests that concern the whole cluster need. The
// servers listen only on the run's own addresses. Other clients connect without a user.
const systemUser, systemPassword = "pestle", "pestle"

func configOf(n systems.Node, at systems.Site) string { return filepath.Join(at.Dir, n.Name+".conf") }

// Prepare implements systems.System. It writes a configuration file for each server.
func (s System) Prepare(ctx context.Context, at systems.Site) error {
	version := s.resolvedVersion(ctx)
	if err := s.CheckSyncInterval(version); err != nil {
		return err
	}
	owners, included := s.Config.Texts(at.Dir)
	for _, n := range at.Nodes {
		if err := os.WriteFile(configOf(n, at), []byte(owners+s.config(n, at, s.syncsAlways(version))), 0o644); err != nil {
			return fmt.Errorf("configure %s: %w", n.Name, err)
		}
	}
	return systems.WriteFiles(included)
}

// syncsSince is the first release that can sync every write.
const syncsSince = "2.10"

// CheckSyncInterval returns an error if a release cannot sync as the settings say.
func (s System) CheckSyncInterval(version string) error {
	if interval := s.Settings["sync_interval"]; (interval == "always" || s.hasOwnInterval()) && systems.Before(version, syncsSince) {
		return fmt.Errorf("NATS %s does not support sync_interval: %s, which needs 2.10 or later; set target.settings.sync_interval=2m", version, interval)
	}
	return nil
}

// hasOwnInterval reports whether the setting sync_interval is another duration than NATS's default.
func (s System) hasOwnInterval() bool {
	return s.Choice("sync_interval") != s.Settings["sync_interval"]
}

// syncsAlways reports whether the servers of a release are configured to sync every write.
func (s System) syncsAlways(version string) bool {
	setting := s.Settings["sync_interval"]
	return setting == "always" || setting == "best" && !systems.Before(version, syncsSince)
}

// config returns the text of a server's configuration file, or what follows the owner's text in it.
func (s System) config(n systems.Node, at systems.Site, syncAlways bool) string {
	text := fmt.Sprintf("server_name: %s\nlisten: %q\nhttp: %q\n", n.Name, n.TCP, n.HTTP)
	if len(at.Nodes) > 1 {
		text += fmt.Sprintf("accounts { $SYS { users: [{user: %q, password: %q}] } }\n", systemUser, systemPassword)
	}
	if s.Config != nil {
		return text
	}
	sync := ""
	if syncAlways {
		sync = ", sync_interval: always"
	} else if s.hasOwnInterval() {
		sync = fmt.Sprintf(", sync_interval: %q", s.Settings["sync_interval"])
	}
	text += fmt.Sprintf("jetstream { store_dir: %q%s }\n", at.Data(n), sync+s.encryption())
	text += "max_payload: 2MB\n"                                    // fits the workload's largest message (1 MiB) plus its header
	text += "lame_duck_grace_period: 1s\nlame_duck_duration: 30s\n" // an upper bound: a server closes at least one client per second
	if interval := s.Settings["ping_interval"]; interval != "" {
		text += fmt.Sprintf("ping_interval: %q\n", interval)
	}
	if len(at.Nodes) > 1 {
		text += fmt.Sprintf("cluster { name: pestle, listen: %q, routes: [%s] }\n", n.Peer, strings.Join(routes(n, at), ", "))
	}
	return text
}

// Arguments returns the flags of a server with a configuration file. What belongs into a block of the
// owner's text is a flag, because a second block would replace the first.
func (s System) Arguments(file string, n systems.Node, at systems.Site) []string {
	args := []string{"-c", file}
	if s.Config != nil {
		args = append(args, "--jetstream", "--store_dir", at.Data(n))
	}
	if s.Config != nil && len(at.Nodes) > 1 {
		args = append(args, "--cluster_name", "pestle", "--cluster", "nats://"+n.Peer, "--routes", strings.Join(routes(n, at), ","))
	}
	return append(args, s.Flags...)
}

// The keys of a server that encrypts, as its configuration file quotes them.
const (
	firstKey  = `"pestle-encrypts-only-its-test-data"`
	secondKey = `"pestle-has-rotated-its-test-key"`
)

// CanRotateKey reports whether the servers encrypt, and their release has the option prev_key.
func (s System) CanRotateKey(ctx context.Context) bool {
	return s.encryption() != "" && !systems.Before(s.resolvedVersion(ctx), "2.10")
}

// RotateKey gives a stopped server a new key, and names the first as the previous one.
func (System) RotateKey(n systems.Node, at systems.Site) error {
	config, err := os.ReadFile(configOf(n, at))
	if err != nil {
		return err
	}
	rotated := strings.Replace(string(config), firstKey, secondKey+", prev_key: "+firstKey, 1)
	return os.WriteFile(configOf(n, at), []byte(rotated), 0o644)
}

// encryption returns the options that make JetStream encrypt its files, each after a comma.
func (s System) encryption() string {
	const key = ", key: " + firstKey
	switch s.Settings["encryption"] {
	case "chacha": // the default cipher, which releases before 2.9 cannot name
		return key
	case "aes":
		return key + ", cipher: aes"
	}
	return ""
}

// routes returns the servers that n dials. A new cluster takes the number of routes as its
// size, so the initial servers must not list the spare ones. A spare server lists all
// servers, because the initial ones may be gone when it starts. It learns the cluster's size
// from the leader.
func routes(n systems.Node, at systems.Site) (list []string) {
	for _, other := range at.Nodes {
		if n.Spare || !other.Spare {
			list = append(list, "nats://"+other.Peer)
		}
	}
	return list
}

// Configuration returns the configuration file of a server that runs from an image.
func (s System) Configuration(n systems.Node, at systems.Site) string {
	return s.config(n, at, s.syncsAlways(s.Target.Version))
}
