package images

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"regexp"
	"slices"
	"strings"
	"time"

	"pestle/systems"
	"pestle/systems/internal/rabbitmq"
	"pestle/systems/target"
)

func rabbitImages() system {
	return system{
		kind: "rabbitmq", Traits: Traits{Recovery: 40 * time.Second}, read: readRabbit, images: `rabbitmq(-management|-delayed-message-exchange)?`, programs: `rabbitmq-server`,
		names: `rabbit(mq)?|rmq`, variables: `RABBITMQ_(DEFAULT_USER|DEFAULT_PASS|ERLANG_COOKIE|NODENAME)`, ports: `1?567[12]`, health: `rabbitmq(ctl|-diagnostics)`,
	}
}

func streamImages() system {
	s := rabbitImages()
	s.kind = "rabbitmq-stream"
	return s
}

var (
	erlangNode   = regexp.MustCompile(`\w@([\w.-]+)`)
	confVariable = regexp.MustCompile(`\$\(\w+\)`)
)

func readRabbit(b *broker) bool {
	if strings.Contains(b.Image, "artemis") || strings.Contains(b.Image, "activemq") { // they use the same port
		return false
	}
	text := confVariable.ReplaceAllStringFunc(b.textOf(`\.conf$`), func(ref string) string { return b.Env[ref[2:len(ref)-1]] })
	o, plugins := options{}.addLines(text), b.textOf(`enabled_plugins$`)+b.Text()+"\n"+b.script()
	prefix, plain := "", cmp.Or(b.variable("RABBITMQ_NODE_PORT", "RABBITMQ_NODE_PORT_NUMBER"), "5672")
	if b.Kind == streamImages().kind {
		if prefix, plain = "stream.", "5552"; !strings.Contains(plugins, "rabbitmq_stream") && !slices.Contains(b.Ports, plain) {
			return false
		}
	}
	under := func(prefix string) string {
		return o.get(slices.DeleteFunc(slices.Sorted(maps.Keys(o)), func(key string) bool { return !strings.HasPrefix(key, prefix) })...)
	}
	b.needFiles(o.get("ssl_options.certfile"), o.get("ssl_options.keyfile"), o.get("ssl_options.cacertfile"))
	listener, portKey := under(prefix+"listeners.tcp"), "advertised_port"
	onlyTLS := listener == "none" || isLoopback(hostOf(listener))
	if onlyTLS {
		listener, portKey = under(prefix+"listeners.ssl"), "advertised_tls_port"
	}
	if b.node.Address = b.at(listener, plain); prefix != "" {
		advertised := func(key string) string { return cmp.Or(o.get(prefix+key), find(key+`[\s"']+([\w.-]+)`, b.Text())) }
		b.node.Address = net.JoinHostPort(cmp.Or(advertised("advertised_host"), b.Hosts[0]), cmp.Or(advertised(portKey), portOf(b.node.Address)))
	}
	if onlyTLS {
		b.useTLS(o.get("ssl_options.certfile"), isOn(o.get("ssl_options.fail_if_no_peer_cert")))
	}
	if backends := under("auth_backends"); strings.Contains(backends, "oauth") && !matches(`(?m)^\s*auth_backends.*internal`, text) {
		b.refuse("accepts only OAuth, which Pestle does not support; add internal to auth_backends")
	}
	// The official images without "management" in their tag collect no statistics, even with the plugin.
	managed := strings.Contains(b.Image, "management") || isOn(b.Env["RABBITMQ_MANAGEMENT_ALLOW_WEB_ACCESS"]) ||
		!isOfficial(b.Image, "rabbitmq") && !isBitnami(b.Image) && strings.Contains(plugins, "rabbitmq_management")
	port := o.get("management.tcp.port", "management.listener.port")
	if monitors := logInToRabbit(b, o); monitors && managed && o.get("management.path_prefix") == "" && (port != "" || o.get("management.ssl.port") == "") {
		b.node.HTTP, b.Auth.PlainHTTP = b.at(port, "15672"), onlyTLS
	}
	findRabbitPeers(b, text)
	return true
}

func findRabbitPeers(b *broker, config string) {
	named := config + b.textOf(`\.config$`) + b.script() + b.Env["RABBITMQ_CLUSTER_NODE_NAME"] + " " + b.Env["RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS"]
	for _, c := range b.project {
		if script := c.script(); strings.Contains(script, "join_cluster") && b.NamedIn(script) {
			named, b.Needs = named+" "+script, append(b.Needs, c.Service)
		}
	}
	b.peers = b.variable("CLUSTER_WITH", "JOIN_CLUSTER_HOST")
	for line := range strings.Lines(named) {
		if !matches(`^\s*[#%]|://`, line) { // a URL is that of a shovel or an upstream
			for _, m := range erlangNode.FindAllStringSubmatch(line, -1) {
				b.peers += " " + m[1]
			}
		}
	}
}

// logInToRabbit records the login, and reports whether the user may read the management API.
func logInToRabbit(b *broker, o options) (monitors bool) {
	user, password := cmp.Or(b.variable("RABBITMQ_DEFAULT_USER"), o.get("default_user")), cmp.Or(b.variable("RABBITMQ_DEFAULT_PASS"), o.get("default_pass"))
	vhost := cmp.Or(b.variable("RABBITMQ_DEFAULT_VHOST"), o.get("default_vhost"))
	if isBitnami(b.Image) {
		user, password, vhost = cmp.Or(b.variable("RABBITMQ_USERNAME"), user, "user"), cmp.Or(b.variable("RABBITMQ_PASSWORD"), password, "bitnami"), cmp.Or(b.variable("RABBITMQ_VHOST"), vhost)
	}
	user, password, monitors = cmp.Or(user, "guest"), cmp.Or(password, "guest"), true
	var defined struct {
		Users []struct {
			Name, Password string
			Tags           any
		}
		Permissions []struct{ User, VHost, Configure string }
	}
	file := cmp.Or(o.get("load_definitions", "management.load_definitions", "definitions.local.path"), find(`load_definitions[\s,"']+([^\s"']+)`, b.Text()+b.textOf(`\.config$`)))
	b.needFiles(file)
	_ = json.Unmarshal([]byte(b.file(file).Text), &defined) // RabbitMQ reports an invalid file
	known := map[string]string{user: password}
	if login := b.clientLogin(); login != nil {
		known[login.Username()], _ = login.Password()
	}
	chosen := false // with definitions, the default user is not created
	for _, u := range defined.Users {
		for _, p := range defined.Permissions {
			if p.User == u.Name && p.Configure == ".*" && (!chosen || password == "") {
				user, password, vhost = u.Name, cmp.Or(u.Password, known[u.Name]), p.VHost
				chosen, monitors = true, matches(`administrator|monitoring`, fmt.Sprint(u.Tags))
			}
		}
	}
	if len(defined.Users) > 0 && !chosen {
		b.refuse(`defines no user that may declare any queue; give one the permissions ".*" in %s`, file)
	}
	if user != "guest" || password != "guest" {
		b.Auth.User, b.Auth.PasswordEnv = user, b.nameSecret(password)
	}
	if vhost != "/" {
		b.Auth.VHost = vhost
	}
	return monitors
}

func rabbitRecipe(t target.Target, n systems.Node, at systems.Site) (Recipe, error) {
	plugins, config := "rabbitmq_management", "loopback_users.guest = false\ncollect_statistics_interval = 500\nmanagement_agent.disable_metrics_collector = false\n"
	if t.Kind == streamImages().kind {
		plugins, config = plugins+",rabbitmq_stream,rabbitmq_stream_management", config+"stream.advertised_host = "+n.Name+"\n"
	}
	if t.Settings["queues"] == "mirrored" {
		return Recipe{}, fmt.Errorf("target.settings.queues must be quorum or classic, because %s queues need a policy", t.Settings["queues"])
	}
	if t.Size() > 1 {
		config += "cluster_formation.peer_discovery_backend = classic_config\n"
		for _, other := range at.Nodes {
			config += fmt.Sprintf("cluster_formation.classic_config.nodes.%d = %[2]s@%[2]s\n", other.Number, other.Name)
		}
	}
	const dir = "/etc/rabbitmq/conf.d" // its files are read in alphabetical order, and the last value counts
	server := rabbitmq.New(t)
	owners, files := server.OwnersFiles(dir)
	files[dir+"/zz-pestle.conf"] = owners + config + server.ThresholdConfig() + server.PartitionConfig()
	files[configDir+"/plugins"] = "[" + plugins + "].\n"
	r := Recipe{
		Data: "/var/lib/rabbitmq", Command: append([]string{"rabbitmq-server"}, t.Flags...),
		Files: files, Env: server.Environment(systems.Node{Name: n.Name}),

		secretVariable: rabbitmq.CookieVariable,
	}
	r.Env["RABBITMQ_CONFIG_FILES"], r.Env["RABBITMQ_ENABLED_PLUGINS_FILE"] = dir+"/*.conf", configDir+"/plugins"
	r.Env["RABBITMQ_MNESIA_BASE"] = r.Data + "/mnesia"
	if isBitnami(t.Image) { // its entry point sets up a node of its own
		r.User, r.Entrypoint, r.Command = root, r.Command[:1], t.Flags
	}
	return r, nil
}
