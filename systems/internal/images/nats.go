package images

import (
	"cmp"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"pestle/systems"
	"pestle/systems/internal/nats"
	"pestle/systems/target"
)

func natsImages() system {
	return system{
		kind: "nats", Traits: Traits{Recovery: 30 * time.Second}, read: readNATS, images: `nats|nats-server|nats-streaming`, programs: `nats-server`,
		names: `nats|jetstream`, variables: `NATS_(EXTRA_ARGS|ENABLE_\w+)`, ports: `4222`, health: `:8222/|(^| )--?(js|jetstream)\b`,
	}
}

var (
	natsToken   = regexp.MustCompile(`(?:#|//).*|"(?:\\.|[^"\\])*"|'[^']*'|[{}\[\]]|[^\s{}\[\],;=:"'][^\s{}\[\],;"']*`)
	natsInclude = regexp.MustCompile(`(?m)^\s*include\s+["']?([^\s"';]+).*`)
)

// natsConfig flattens a configuration into keys such as authorization.users.0.user. A block has the
// value "true".
func natsConfig(text string, env map[string]string) options {
	const deepest = 32
	type block struct {
		prefix string
		next   int // the index of a list's next item, or -1 in a mapping
	}
	o, open, key := options{}, []block{{"", -1}}, ""
	for _, token := range natsToken.FindAllString(text, -1) {
		in, opens := &open[len(open)-1], token == "{" || token == "["
		switch {
		case token[0] == '#' || strings.HasPrefix(token, "//") || len(open) > deepest:
			continue
		case token == "}" || token == "]":
			open, key = open[:max(1, len(open)-1)], ""
			continue
		case in.next >= 0:
			key, in.next = strconv.Itoa(in.next), in.next+1
		case key == "" && opens: // the braces around a JSON file
			continue
		case key == "":
			end := strings.IndexAny(token+"=", ":=")
			if key, token = strings.ToLower(unquote(token[:end])), token[min(end+1, len(token)):]; token == "" {
				continue
			}
		}
		name, value := in.prefix+key, unquote(token)
		if variable, refers := strings.CutPrefix(token, "$"); refers {
			value = cmp.Or(o.get(in.prefix+strings.ToLower(variable), strings.ToLower(variable)), unquote(env[variable]), token)
		} else if opens {
			open, value = append(open, block{name + ".", strings.Index(token, "[")}), "true"
		}
		o.add(name, value)
		key = ""
	}
	return o
}

func readNATS(b *broker) bool {
	flags := options{}.addFlags(slices.Concat(b.args, strings.Fields(b.Env["NATS_EXTRA_ARGS"])))
	file := flags.get("c", "config")
	if len(b.args) == 0 {
		file = "nats-server.conf"
	}
	isImages := b.file(file).Path == "" && path.Base(file) == "nats-server.conf" && (len(b.args) > 0 || b.Repository() == "nats") // it has no JetStream
	const guesses = "JetStream, the port, the login and the peers"
	b.needFiles(file)
	if file != "" && !isImages && (len(b.args) > 0 || !isBitnami(b.Image)) {
		b.readFile(file, guesses)
	}
	text := natsInclude.ReplaceAllStringFunc(b.file(file).Text, func(line string) string {
		return "\n" + b.readFile(path.Join(path.Dir(file), natsInclude.FindStringSubmatch(line)[1]), guesses)
	})
	o := natsConfig(text, b.Env)
	b.node.Address = b.at(flags.get("p", "port"), o.get("port", "listen"), b.Env["NATS_CLIENT_PORT_NUMBER"], "4222")
	if http := cmp.Or(flags.get("m", "http_port"), o.get("http_port", "monitor_port", "http")); http != "" && !isLoopback(hostOf(http)) {
		b.node.HTTP = b.at(http)
	}
	b.store = cmp.Or(flags.get("sd", "store_dir"), o.get("jetstream.store_dir", "jetstream.store", "jetstream.storedir", "store_dir"))
	b.peers = flags.get("routes") + " " + b.variable("NATS_CLUSTER_ROUTES", "NATS_CLUSTER_SEED_NODE")
	for key := range o {
		if matches(`^(cluster\.routes\.|gateway\.gateways\.\d+\.url)`, key) { // gateways share one JetStream
			b.peers += " " + o.get(key)
		}
	}
	b.peers = regexp.MustCompile(`[\w-]+://([^\s,@]*@)?`).ReplaceAllString(b.peers, "")
	switch enabled := cmp.Or(flags.get("js", "jetstream"), o.get("jetstream.enabled", "jetstream"), b.Env["NATS_ENABLE_JETSTREAM"]); {
	case b.Repository() == "nats-streaming":
		b.refuse("runs NATS Streaming, which Pestle does not support; use the image nats with --jetstream")
	case isOn(enabled) || strings.HasPrefix(enabled, "enable"):
	case strings.Contains(enabled, "$"):
		b.guess("A variable or a command decides whether " + b.Service + " has JetStream. The scenario assumes that it has.")
	case b.isGuessed:
	case cmp.Or(flags.get("cluster", "cluster_listen", "routes"), o.get("cluster")) != "":
		b.onlyRoutes = true
		b.refuse("runs NATS without JetStream, which stores no message; give every server of the cluster --jetstream, a --server_name of its own, " +
			"the same --cluster_name, and --routes to the other servers, as in --routes=nats://SERVICE:6222")
	default:
		b.refuse("runs NATS without JetStream, which stores no message; add --jetstream to its command")
	}
	if cert := cmp.Or(flags.get("tlscert"), o.get("tls.cert_file")); cert != "" {
		b.useTLS(cert, isOn(cmp.Or(flags.get("tlsverify"), o.get("tls.verify_and_map", "tls.verify"))))
	}
	if isOn(o.get("tls.handshake_first")) {
		b.refuse("has handshake_first, which Pestle does not support; set it to auto")
	}
	logInToNATS(b, flags, o)
	return true
}

func logInToNATS(b *broker, flags, o options) {
	plain := func(secret string) string {
		if matches(`^\$2[abxy]\$`, secret) { // a bcrypt hash
			return ""
		}
		return secret
	}
	user, password, token := flags.get("user"), flags.get("pass"), cmp.Or(flags.get("auth"), o.get("authorization.token"))
	if isOn(b.Env["NATS_ENABLE_AUTH"]) {
		user, password, token = cmp.Or(b.variable("NATS_USERNAME"), "nats"), b.variable("NATS_PASSWORD"), b.variable("NATS_TOKEN")
	}
	limited, onlyKeys := false, false
	for _, key := range slices.Sorted(maps.Keys(o)) {
		entry, account := find(`^((?:authorization|accounts\.[^.]+)\.(?:users\.\d+\.)?)(?:user|username|nkey)$`, key), find(`^(accounts\.[^.]+\.)`, key)
		switch secret := o.get(entry+"password", entry+"pass"); {
		case entry == "" || account != "" && o.get(account+"jetstream") == "":
		case secret == "":
			onlyKeys = onlyKeys || strings.HasSuffix(key, "nkey")
		case user == "" || limited:
			user, password, limited = o.get(key), secret, o.get(entry+"permissions") != ""
		}
	}
	switch {
	case o.get("operator") != "":
		for _, c := range b.project {
			for _, f := range c.Files() {
				if name := strings.ToLower(path.Base(f.Path)); strings.HasSuffix(name, ".creds") && !strings.HasPrefix(name, "sys") {
					b.Auth.CredentialsFile = cmp.Or(b.Auth.CredentialsFile, f.Source)
				}
			}
		}
		if b.Auth.CredentialsFile == "" {
			b.refuse("has an operator, but no service binds a user's .creds file; bind one whose account has JetStream")
		}
	case token != "":
		b.Auth.TokenEnv = b.nameSecret(plain(token))
	case user != "":
		b.logIn(user, plain(password))
	case onlyKeys && o.get("no_auth_user") == "":
		b.refuse("has only users with NKeys, which Pestle does not support; add a user with a password")
	}
}

func natsRecipe(t target.Target, n systems.Node, at systems.Site) (Recipe, error) {
	const file = configDir + "/nats.conf"
	server := nats.System{Target: t}
	if err := server.CheckSyncInterval(t.Version); err != nil {
		return Recipe{}, err
	}
	owners, files := t.Config.Texts(configDir)
	files[file] = owners + server.Configuration(n, at)
	r := Recipe{Data: at.Dir, Command: server.Arguments(file, n, at), Files: files}
	if isBitnami(t.Image) { // its entry point takes no flags
		r.Entrypoint = []string{"nats-server"}
	}
	if t.Settings["shutdown"] == "lame-duck" {
		r.StopSignal = "SIGUSR2"
	}
	return r, nil
}
