package draft

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"pestle/checker"
	"pestle/systems/catalog"
	"pestle/systems/target"
)

// This file writes the text of the scenario.

var (
	plainScalar = regexp.MustCompile(`^-?[A-Za-z_/][\w./-]*$`)
	notSlug     = regexp.MustCompile(`[^a-z0-9]+`)
)

// scalar returns a text as a YAML value.
func scalar(text string) string {
	switch {
	case plainScalar.MatchString(text) && !strings.EqualFold(text, "null"):
		return text
	case strings.Contains(text, `"`) && strconv.CanBackquote(text):
		return "'" + strings.ReplaceAll(text, "'", "''") + "'"
	}
	return strconv.Quote(text)
}

func list(texts []string) string {
	var items []string
	for _, text := range texts {
		items = append(items, scalar(text))
	}
	return "[" + strings.Join(items, ", ") + "]"
}

// pairs returns "key: value" for each key that is followed by a value.
func pairs(keysAndValues ...string) (all []string) {
	for pair := range slices.Chunk(keysAndValues, 2) {
		if pair[1] != "" {
			all = append(all, pair[0]+": "+scalar(pair[1]))
		}
	}
	return all
}

func (d *Draft) authKeys() []string {
	a, flag := d.Auth, map[bool]string{true: "true"}
	return pairs("user", a.User, "password_env", a.PasswordEnv, "token_env", a.TokenEnv, "mechanism", a.Mechanism, "credentials_file", a.CredentialsFile, "vhost", a.VHost,
		"ca", a.CA, "cert", a.Cert, "key", a.Key, "server_name", a.ServerName, "skip_verify", flag[a.SkipVerify], "plain_http", flag[a.PlainHTTP])
}

func (d *Draft) scenario() string {
	var b strings.Builder
	fmt.Fprintf(&b, "# Tests a private copy of the Compose project: pestle run %s\n# docs/reference/scenario-keys.md describes every key.\n", d.File)
	b.WriteString("# It tests only the broker. To test your own code, run pestle init --example; see docs/guides/compose.md.\n")
	for _, warning := range d.Warnings {
		b.WriteString("# Warning: " + warning + "\n")
	}
	fmt.Fprintf(&b, "name: %s\n\n%s", d.slug("stack"), d.targetKeys())
	b.WriteString("\n" + d.loadAndFaults() + d.properties() + "\ncompose:\n" + d.composeKeys(append(d.needed(), d.topicJobs()...)))
	return b.String()
}

// slug returns a scenario's name: that of the project, and a suffix.
func (d *Draft) slug(suffix string) string {
	return strings.Trim(notSlug.ReplaceAllString(fmt.Sprintf("%.40s-%s", d.project.Name, suffix), "-"), "-")
}

// targetKeys returns the key target.
func (d *Draft) targetKeys() string {
	if d.Kind == "" {
		return "target: none\n"
	}
	var b strings.Builder
	fmt.Fprintf(&b, "target:\n  kind: %s\n  running:\n", d.Kind)
	for _, n := range d.Brokers {
		fmt.Fprintf(&b, "    - {%s}\n", strings.Join(pairs("service", n.Service, "address", n.Address, "http", n.HTTP), ", "))
	}
	if d.chosen.Secret != "" {
		b.WriteString("  # Each run finds the secret in the project, so you need not set the variable.\n")
	}
	if keys := d.authKeys(); keys != nil {
		b.WriteString("  auth:\n    " + strings.Join(keys, "\n    ") + "\n")
	}
	return b.String()
}

// composeKeys returns the keys below compose, for a test that starts some services.
func (d *Draft) composeKeys(services []string) string {
	var b strings.Builder
	key := func(name string, values []string, comment string) {
		if len(values) > 0 {
			fmt.Fprintf(&b, "  %s: %s%s\n", name, list(values), comment)
		}
	}
	key("files", d.Files, "")
	key("profiles", d.project.Source.Profiles, "")
	key("env_files", d.project.Source.EnvFiles, "")
	key("services", services, "   # their dependencies start too")
	key("without", d.Without, "   # they would reach beyond the copy")
	key("allow", d.project.Source.Allow, "")
	if dirs := d.dataWithoutVolume(); dirs != nil {
		fmt.Fprintf(&b, "  data: {%s}   # these directories get volumes, which a power loss needs\n", strings.Join(dirs, ", "))
	}
	return b.String()
}

// dataWithoutVolume returns "service: directory" for each broker whose data is on none of its volumes.
func (d *Draft) dataWithoutVolume() (entries []string) {
	for _, service := range servicesOf(d.chosen) {
		if dir := d.chosen.Data[service]; dir != "" && !d.project.Mounts(service, dir) {
			entries = append(entries, scalar(service)+": "+scalar(dir))
		}
	}
	return entries
}

func (d *Draft) loadAndFaults() string {
	recovery := int(d.chosen.Recovery.Seconds())
	quiet := recovery + 4
	return fmt.Sprintf(`workload:
  topic: pestle-test
  producers: {count: %d, rate: 6/s, pending: 8}
  send: {timeout: 2s, backoff: 100ms}
  channels:
    - {name: single, consumers: 1, in_flight: 20}
    - {name: shared, consumers: 2, in_flight: 20}
phases:
  # After the faults, the brokers have time to recover with their vendor's default timeouts.
  quiet: {every: %ds, for: %ds}
  recovery: %ds
  drain: 2m
# Crashes, failovers and dying consumers. With power-loss in compose.allow, power losses and disk faults too.
faults: hazards
`, max(2, len(d.Brokers)), 2*quiet, quiet, recovery)
}

// properties lists the catalog properties that the system promises.
func (d *Draft) properties() string {
	text := "properties:\n"
	system, _ := catalog.Open(target.Target{Kind: d.Kind}.Complete()) // the kind came from the catalog
	for _, name := range checker.Core() {
		if why := system.Promises().Not[name]; why != "" {
			text += "  # Not " + name + ": " + why + ".\n"
		} else {
			text += "  - " + name + "\n"
		}
	}
	return text
}
