package images

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"net"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"pestle/systems"
	"pestle/systems/internal/kafka"
	"pestle/systems/target"
)

func kafkaImages() system {
	return system{
		kind: "kafka", Traits: Traits{Recovery: 40 * time.Second}, read: readKafka,
		images: `kafka|kafka-native|cp-kafka|cp-server|cp-enterprise-kafka|confluent-local`, programs: `kafka-server-start(\.sh)?|start-kafka\.sh|kafka/docker/run|scripts/kafka/run\.sh`,
		names: `kafka`, variables: `KAFKA_(CFG_)?((ADVERTISED_)?LISTENERS|PROCESS_ROLES|ADVERTISED_HOST_NAME)`, ports: `\d?9092`, health: `kafka-(topics|broker-api|cluster)`,
	}
}

// kafkaProperties merges the properties of files, variables and flags.
func kafkaProperties(b *broker) options {
	o := options{}.addLines(b.textOf(`/(server|kafka)\.properties$`))
	for _, arg := range b.args {
		if strings.HasSuffix(arg, ".properties") {
			o.addLines(b.readFile(arg, "the listeners, the login and the peers"))
		}
	}
	env := map[string]string{}
	maps.Copy(env, b.Env)
	for _, words := range b.commands() {
		if len(words) == 2 && words[0] == "export" {
			name, value, _ := strings.Cut(words[1], "=")
			env[name] = value
		}
	}
	o.addVariables(env, "KAFKA_", ".")
	o.addVariables(env, "KAFKA_CFG_", ".")
	return o.addLines(strings.Join(options{}.addFlags(b.args)["override"], "\n"))
}

func readKafka(b *broker) bool {
	o := kafkaProperties(b)
	if cmp.Or(o.get("process.roles"), b.Env["NODE_ROLE"]) == "controller" {
		return false
	}
	b.peers = cmp.Or(o.get("controller.quorum.voters", "controller.quorum.bootstrap.servers", "zookeeper.connect"), b.variable("ZOOKEEPER_CONNECT", "ZOOKEEPER_HOST"))
	for _, c := range b.project {
		if c.NamedIn(b.peers) {
			b.group += c.Service + find(`(/.*)`, b.peers) + " " // clusters can share ZooKeeper under different paths
		}
	}
	copies, usual := o.get("offsets.topic.replication.factor"), "PLAINTEXT://:9092"
	if matches(`apache/kafka|confluent-local`, b.Image) && b.peers == "" { // its built-in configuration
		usual = "PLAINTEXT://localhost:9092"
	} else if host := cmp.Or(o.get("advertised.host.name"), b.Env["ADVERTISED_HOST_NAME"]); host != "" {
		usual = "PLAINTEXT://" + net.JoinHostPort(host, cmp.Or(o.get("advertised.port", "port"), "9092"))
	} else if strings.Contains(b.Image, "debezium/") && o.get("advertised.listeners") == "" {
		b.refuse("advertises its container's IP address, which differs in each copy; set KAFKA_ADVERTISED_LISTENERS to PLAINTEXT://%s", b.at("9092"))
	} else if matches(`apache/kafka|/cp-`, b.Image) {
		copies = cmp.Or(copies, "3")
	}
	b.quorum, _ = strconv.Atoi(copies) // 0 if unknown
	b.tooFew = "offsets.topic.replication.factor exceeds the number of brokers, so no consumer group will work. Lower it."
	if b.quorum == 1 {
		b.uncopied = "offsets.topic.replication.factor is 1, so a consumer group stops while the one broker with its offsets is down. Raise it to the number of brokers, or to 3."
	}
	b.data = kafkaData(o)
	b.store, _, _ = strings.Cut(o.get("log.dirs", "log.dir"), ",")
	if isOn(o.get("unclean.leader.election.enable")) {
		b.warn("unclean.leader.election.enable lets a stale replica lead, which can lose messages.")
	}
	bound := listenersIn(o.get("listeners"))
	offered := slices.DeleteFunc(listenersIn(cmp.Or(o.get("advertised.listeners", "listeners"), usual)), func(l listener) bool {
		return slices.Contains(items(strings.ToLower(cmp.Or(o.get("controller.listener.names"), "controller"))), l.name)
	})
	b.chooseListener(offered, bound, func(b *broker, name string) { secureKafka(b, o, name) })
	return true
}

// kafkaData returns the broker's only data directory, unless that is in a volume of the vendors' images.
func kafkaData(o options) string {
	dirs := items(o.get("log.dirs", "log.dir"))
	if len(dirs) != 1 || !matches(`^(/[\w.-]+)+/?$`, dirs[0]) || matches(`^(/var/lib/kafka/data|/bitnami/kafka|/kafka)(/|$)`, dirs[0]) {
		return ""
	}
	return path.Clean(dirs[0])
}

// listener is a named address. The name is in lower case.
type listener struct{ name, address string }

func listenersIn(list string) (all []listener) {
	for _, item := range items(list) {
		name, address, named := strings.Cut(item, "://")
		if !named {
			name, address = "", item
		}
		all = append(all, listener{strings.ToLower(name), address})
	}
	return all
}

// chooseListener takes the advertised listener that is surest to work. secure records its credentials.
func (b *broker) chooseListener(advertised, bound []listener, secure func(b *broker, name string)) {
	if len(advertised) == 0 {
		b.refuse("advertises no listener for clients; add one, such as PLAINTEXT://%s", b.at("9092"))
		return
	}
	var tries []broker
	for _, l := range advertised {
		try := *b
		try.Warnings, try.Needs, try.node.Address = slices.Clone(b.Warnings), slices.Clone(b.Needs), l.address
		if host := hostOf(l.address); host == "" || host == "0.0.0.0" {
			try.node.Address = net.JoinHostPort(b.Hosts[0], portOf(l.address)) // the broker advertises its host name
		} else if strings.ContainsAny(l.address, "{$(`") {
			try.refuse("computes its advertised address as it starts; add a listener that is advertised as %s:PORT", b.Service)
		}
		if slices.ContainsFunc(bound, func(o listener) bool { return o.name == l.name && isLoopback(hostOf(o.address)) }) {
			try.refuse("listens only on its container's loopback address; bind the listener to 0.0.0.0")
		}
		secure(&try, l.name)
		tries = append(tries, try)
	}
	cost := func(t broker) (sum int) {
		for _, drawback := range []bool{t.Refusal != "", t.Auth.PasswordEnv != "" && t.Secret == "", !t.NamedIn(hostOf(t.node.Address)), t.Auth.SkipVerify, t.Auth != target.Auth{}} {
			if sum *= 2; drawback {
				sum++
			}
		}
		return sum
	}
	*b = slices.MinFunc(tries, func(x, y broker) int { return cost(x) - cost(y) })
}

func secureKafka(b *broker, o options, listener string) {
	prefix := "listener.name." + listener + "."
	get := func(key string) string { return o.get(prefix+key, strings.ReplaceAll(prefix, "_", ".")+key, key) }
	protocol := cmp.Or(find(`(?:^|[,\s])`+regexp.QuoteMeta(listener)+`:(\w+)`, strings.ToLower(o.get("listener.security.protocol.map"))), listener)
	if strings.HasSuffix(protocol, "ssl") {
		clientAuth := o.get(prefix + "ssl.client.auth")
		if protocol == "ssl" { // the general key does not apply to SASL
			if clientAuth = get("ssl.client.auth"); isBitnami(b.Image) {
				clientAuth = cmp.Or(clientAuth, o.get("tls.client.auth"), "required")
			}
		}
		b.useTLS(cmp.Or(get("ssl.keystore.location"), "kafka.keystore.pem"), clientAuth == "required")
	}
	if !strings.HasPrefix(protocol, "sasl") {
		if o.get("authorizer.class.name") != "" && !isOn(o.get("allow.everyone.if.no.acl.found")) && b.Auth.Cert == "" && !strings.Contains(o.get("super.users"), "ANONYMOUS") {
			b.refuse("has access lists that admit no anonymous client; add a SASL listener, or add User:ANONYMOUS to super.users")
		}
		return
	}
	mechanisms := items(strings.ToLower(cmp.Or(get("sasl.enabled.mechanisms"), target.SASLPlain)))
	usable := slices.DeleteFunc(slices.Clone(mechanisms), func(m string) bool { return !slices.Contains(target.Mechanisms(), m) })
	if len(usable) == 0 {
		b.refuse("accepts only SASL %s, which Pestle does not support; add a listener with PLAIN, SCRAM or no login", strings.ToUpper(strings.Join(mechanisms, ", ")))
		return
	}
	for _, mechanism := range usable {
		users := b.kafkaUsers(mechanism, cmp.Or(get(mechanism+".sasl.jaas.config"), get(strings.ReplaceAll(mechanism, "-", ".")+".sasl.jaas.config"), get("sasl.jaas.config")))
		if len(users) > 0 {
			u := users[max(0, slices.IndexFunc(users, func(u account) bool { return strings.Contains(o.get("super.users")+";", ":"+u.name+";") }))]
			b.Auth.Mechanism, b.Needs = mechanism, append(b.Needs, u.creator)
			b.logIn(u.name, u.password)
			return
		}
	}
	b.refuse(noAccount)
}

const noAccount = "requires a login, but no variable, command or bound file of the project creates a user, and a copy starts with empty volumes; create the user in a service of the project"

// account is a user of a broker, and the service that creates it.
type account struct{ name, password, creator string }

var (
	plainUser = regexp.MustCompile(`\buser_([\w.@-]+)\s*=\s*("[^"]*"|'[^']*'|[^\s;]+)`)
	ownUser   = regexp.MustCompile(`ScramLoginModule[^;]*?\busername\s*=\s*["']?([\w.@-]+)["']?[\s\\]+password\s*=\s*("[^"]*"|'[^']*'|[^\s;]+)`)
)

// kafkaUsers lists the accounts of a mechanism. jaas is the listener's own JAAS entry.
func (b *broker) kafkaUsers(mechanism, jaas string) (users []account) {
	entry := plainUser
	if mechanism != target.SASLPlain {
		entry = ownUser
		for _, c := range b.project {
			for line := range strings.Lines(c.script() + c.Text()) {
				fields := find(`(?i)`+mechanism+`=\[([^\]]*)\]`, line)
				name := cmp.Or(find(`name=([^,]+)`, fields), find(`--(?:entity-name|user)[ =](\S+)`, line))
				if password := find(`password=([^,]+)`, fields); name != "" && password != "" {
					users = append(users, account{unquote(name), unquote(password), c.Service})
				}
			}
		}
	}
	files := b.file(find(`login\.config=(\S+)`, b.Text())).Text + b.textOf(`jaas[^/]*$`)
	for _, m := range entry.FindAllStringSubmatch(jaas+";"+cmp.Or(find(`(?s)KafkaServer\s*\{(.*?)\}\s*;`, files), files), -1) {
		users = append(users, account{m[1], unquote(m[2]), b.Service})
	}
	names, passwords := items(b.variable("KAFKA_CLIENT_USERS")), items(b.variable("KAFKA_CLIENT_PASSWORDS"))
	if isBitnami(b.Image) {
		names, passwords = append(names, "user"), append(passwords, "bitnami")
	}
	for i := range min(len(names), len(passwords)) {
		users = append(users, account{names[i], passwords[i], b.Service})
	}
	return users
}

const clusterID = "cGVzdGxlLXBlc3RsZS0wMQ" // any 16 bytes

// kafkaRecipe passes the properties of an installed broker as variables.
func kafkaRecipe(t target.Target, n systems.Node, at systems.Site) (Recipe, error) {
	switch {
	case t.Settings["controller"] == "apart":
		return Recipe{}, errors.New("target.settings.controller must be brokers")
	case strings.Contains(repository(t.Image), "redpanda") && t.Config != nil:
		return Recipe{}, errors.New("target.config does not apply, because Redpanda reads no server.properties")
	case strings.Contains(repository(t.Image), "redpanda"):
		return redpandaRecipe(t, n, at)
	case matches(`(wurstmeister|strimzi|ubuntu|debezium)/`, t.Image):
		return Recipe{}, errors.New("the image must take the variables of apache/kafka, confluentinc/cp-kafka or bitnami/kafka")
	}
	at.Dir = "/var/lib/kafka/data" // the volume of Apache's and Confluent's images
	o := options{}
	for key, value := range target.JavaProperties(kafka.New(t).Configuration(n, at)) {
		o.add(key, value)
	}
	r, prefix := Recipe{Data: at.Dir, Env: map[string]string{"CLUSTER_ID": clusterID}, Files: kafkaLogging()}, "KAFKA_"
	if isBitnami(t.Image) {
		r, prefix = bitnamiKafka(t, o, at), "KAFKA_CFG_"
	} else if repository(t.Image) == "cp-server" {
		o.addLines(fmt.Sprintf("confluent.license.topic.replication.factor=%d\nconfluent.balancer.enable=false", t.Copies()))
	}
	if t.Config == nil {
		r.Env["JDK_JAVA_OPTIONS"] = strings.Join(kafka.FastStartFlags(), " ") // every JVM of the image reads it, also the one that formats
	}
	for _, flag := range t.Flags {
		property := find(`^(?:--override[= ])?(\w[\w.-]*=.*)`, flag)
		if o.addLines(property); property == "" && flag != "--override" {
			return r, fmt.Errorf("target.flags has %q, but takes only --override=KEY=VALUE", flag)
		}
	}
	for key := range o {
		if isBitnami(t.Image) && strings.ContainsAny(key, "-_") {
			return r, fmt.Errorf("the broker cannot get %s, because Bitnami's variables have no way to write - or _ in a key", key)
		}
		r.Env[prefix+strings.NewReplacer(".", "_", "_", "__", "-", "___").Replace(strings.ToUpper(key))] = o.get(key)
	}
	return r, nil
}

// kafkaLogging returns the files that send all of Kafka's loggers to the container's output. Apache's image
// prefers them to its own, with which the controller and the log cleaner write only to files in the container.
// Kafka 4 reads the first, and Kafka 3 the second.
func kafkaLogging() map[string]string {
	return map[string]string{
		"/mnt/shared/config/log4j2.yaml": `Configuration:
  Appenders:
    Console: {name: STDOUT, PatternLayout: {pattern: "[%d] %p %m (%c)%n"}}
  Loggers:
    Root: {level: INFO, AppenderRef: [{ref: STDOUT}]}
    Logger: [{name: kafka, level: INFO}]
`,
		"/mnt/shared/config/log4j.properties": `log4j.rootLogger=INFO, stdout
log4j.appender.stdout=org.apache.log4j.ConsoleAppender
log4j.appender.stdout.layout=org.apache.log4j.PatternLayout
log4j.appender.stdout.layout.ConversionPattern=[%d] %p %m (%c)%n
`,
	}
}

// bitnamiKafka returns the variables that Bitnami's entry script needs, and adapts the properties to
// it. From Kafka 4 on, the script formats the storage for a dynamic quorum, which rules out static voters.
func bitnamiKafka(t target.Target, properties options, at systems.Site) Recipe {
	r := Recipe{Data: "/bitnami/kafka", Env: map[string]string{
		"KAFKA_CLUSTER_ID": clusterID, "KAFKA_KRAFT_CLUSTER_ID": clusterID, "KAFKA_ENABLE_KRAFT": "yes", "ALLOW_PLAINTEXT_LISTENER": "yes",
	}}
	delete(properties, "log.dirs")
	if t.Version != "" && systems.Before(t.Version, "4.0") {
		r.Env["KAFKA_KRAFT_VERSION"] = "0" // a later script would give Kafka 3.9 a dynamic quorum too
		return r
	}
	var servers, voters []string
	for _, n := range at.Nodes {
		directoryID := base64.RawURLEncoding.EncodeToString(fmt.Appendf(nil, "pestle-voter-%03d", n.Number)) // any 16 bytes
		servers = append(servers, n.Peer)
		voters = append(voters, fmt.Sprintf("%d@%s:%s", n.Number, n.Peer, directoryID))
	}
	delete(properties, "controller.quorum.voters")
	properties.addLines("controller.quorum.bootstrap.servers=" + strings.Join(servers, ","))
	r.Env["KAFKA_INITIAL_CONTROLLERS"] = strings.Join(voters, ",")
	return r
}
