package images

import (
	"cmp"
	"errors"
	"net"
	"slices"
	"strings"

	"pestle/internal/form"
	"pestle/systems"
	"pestle/systems/internal/kafka"
	"pestle/systems/target"
)

func redpandaImages() system {
	return system{
		kind: "kafka", Traits: kafkaImages().Traits, read: readRedpanda, images: `redpanda(-unstable|-nightly)?`, programs: `redpanda( start.*)?|rpk`,
		names: `redpanda`, variables: `RP_BOOTSTRAP_USER`, ports: `9644`, health: `\brpk\b`,
	}
}

// entriesOf returns the items of a YAML list, or else the value itself.
func entriesOf(n *form.Node) []*form.Node {
	if list, isList := n.Items(); isList || n == nil {
		return list
	}
	return []*form.Node{n}
}

func textAt(n *form.Node, key string) string {
	text, _ := n.At(key).Scalar()
	return text
}

func readRedpanda(b *broker) bool {
	if i := slices.IndexFunc(b.commands(), func(words []string) bool { return matches(`(^|redpanda )start\b`, strings.Join(words, " ")) }); i >= 0 {
		b.args = b.commands()[i]
	} else if len(b.args) > 0 && !strings.Contains(b.script(), "--redpanda-cfg") {
		return false
	}
	flags := options{}.addFlags(strings.Fields(strings.Join(b.args, " "))) // the entry point splits its arguments again
	text := cmp.Or(b.file(flags.get("config", "redpanda-cfg")).Text, b.textOf(`/redpanda\.ya?ml$`))
	file, _ := form.Parse([]byte(text), form.In("")) // Redpanda reports an invalid file
	node := file.At("redpanda")
	settings := options{}.addLines(text + b.textOf(`bootstrap\.ya?ml$`))
	for _, pair := range flags["set"] {
		settings.addLines(strings.TrimPrefix(pair, "redpanda."))
	}
	listeners := func(flag, variable, key string) []listener {
		list := listenersIn(cmp.Or(strings.Join(flags[flag], ","), b.Env[variable]))
		if list == nil {
			for _, e := range entriesOf(node.At(key)) {
				list = append(list, listener{strings.ToLower(textAt(e, "name")), net.JoinHostPort(textAt(e, "address"), textAt(e, "port"))})
			}
		}
		return list
	}
	b.peers = strings.Join(slices.Concat(flags["seeds"], flags["s"]), " ")
	for _, seed := range entriesOf(node.At("seed_servers")) {
		b.peers += " " + textAt(cmp.Or(seed.At("host"), seed), "address")
	}
	if flags.get("mode") == "dev-container" || isOn(settings.get("write_caching_default")) {
		b.losesInKill("With --mode dev-container or write caching, Redpanda acknowledges a message before it is on disk, so a kill can lose it. To prevent that, set write_caching_default to false.")
	}
	if bypassesFsync(flags, settings, text != "") {
		const remedy = "Redpanda's image starts in development mode, which bypasses fsync, so a power loss can lose messages that production mode keeps. " +
			"To test production's durability, start it with --unsafe-bypass-fsync=false, and set write_caching_default to false."
		b.warn(remedy)
		b.Losses = append(b.Losses, Loss{target.PowerWasLost, remedy})
	}
	advertised := listeners("advertise-kafka-addr", "REDPANDA_ADVERTISE_KAFKA_ADDRESS", "advertised_kafka_api")
	if advertised == nil {
		advertised = listenersIn("127.0.0.1:9092")
	}
	b.chooseListener(advertised, listeners("kafka-addr", "REDPANDA_KAFKA_ADDRESS", "kafka_api"), func(b *broker, name string) { secureRedpanda(b, node, settings, name) })
	return true
}

// bypassesFsync reports whether Redpanda runs in development mode. The image's own redpanda.yaml selects
// that mode, and a project's file replaces it.
func bypassesFsync(flags, settings options, ownFile bool) bool {
	if given := cmp.Or(flags.get("unsafe-bypass-fsync"), settings.get("unsafe_bypass_fsync")); given != "" {
		return isOn(given)
	}
	if given := settings.get("developer_mode"); given != "" {
		return isOn(given)
	}
	return flags.get("mode") == "dev-container" || !ownFile
}

func secureRedpanda(b *broker, node *form.Node, settings options, listener string) {
	of := func(list, key string) string {
		for _, e := range entriesOf(node.At(list)) {
			if strings.EqualFold(textAt(e, "name"), listener) {
				return textAt(e, key)
			}
		}
		return ""
	}
	if isOn(of("kafka_api_tls", "enabled")) {
		b.useTLS(of("kafka_api_tls", "cert_file"), isOn(of("kafka_api_tls", "require_client_auth")))
	}
	if !isOn(settings.get("enable_sasl")) && of("kafka_api", "authentication_method") != "sasl" {
		return
	}
	if m := settings.get("sasl_mechanisms"); m != "" && !strings.Contains(m, "SCRAM") {
		b.refuse("accepts only OAuth or Kerberos, which Pestle does not support; add SCRAM to sasl_mechanisms")
	}
	if parts := strings.Split(b.Env["RP_BOOTSTRAP_USER"]+":"+target.SCRAMSHA256, ":"); len(parts) > 2 {
		b.Auth.Mechanism = strings.ToLower(parts[2])
		b.logIn(parts[0], parts[1])
		return
	}
	for _, c := range b.project {
		if words := strings.Fields(find(`\buser create (\w.*)`, c.script())); len(words) > 0 {
			flags := options{}.addFlags(words)
			b.Auth.Mechanism, b.Needs = strings.ToLower(cmp.Or(flags.get("mechanism"), target.SCRAMSHA256)), append(b.Needs, c.Service)
			b.logIn(words[0], flags.get("p", "password", "new-password"))
			return
		}
	}
	b.refuse(noAccount)
}

// redpandaBootstrap has the properties of a small cluster. With this file, Redpanda ignores the cluster properties
// of development mode, which include write caching. The file does not name that property, because a release
// before 24.1 would refuse to start.
const redpandaBootstrap = `group_topic_partitions: 3
group_initial_rebalance_delay: 0
log_segment_size_min: 1
storage_min_free_bytes: 10485760
`

func redpandaRecipe(t target.Target, n systems.Node, at systems.Site) (Recipe, error) {
	if t.Settings["read_from"] == "follower" || t.Settings["timeouts"] == "short" || cmp.Or(t.Settings["group_protocol"], "classic") != "classic" {
		return Recipe{}, errors.New("the settings read_from, timeouts and group_protocol do not apply to Redpanda")
	}
	command := []string{
		"redpanda", "start", "--overprovisioned", "--check=false", "--smp=1", "--memory=1G", "--reserve-memory=0M",
		"--unsafe-bypass-fsync=false", // the image starts in development mode
		"--kafka-addr=0.0.0.0:" + portOf(n.TCP), "--advertise-kafka-addr=" + n.TCP, "--rpc-addr=" + n.Peer, "--advertise-rpc-addr=" + n.Peer,
	}
	if n.Number > 1 {
		command = append(command, "--seeds="+at.Nodes[0].Peer)
	}
	largestBatch := options{}.addLines(kafka.New(t).Configuration(n, at)).get("message.max.bytes")
	files := map[string]string{"/etc/redpanda/.bootstrap.yaml": redpandaBootstrap + "kafka_batch_max_bytes: " + largestBatch + "\n"}
	return Recipe{Command: append(command, t.Flags...), Files: files, Data: "/var/lib/redpanda/data"}, nil
}
