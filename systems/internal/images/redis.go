package images

import (
	"cmp"
	"errors"
	"path"
	"slices"
	"strings"
	"time"

	"pestle/systems"
	"pestle/systems/internal/redis"
	"pestle/systems/target"
	"pestle/systems/target/maxmemory"
)

func redisImages() system {
	return system{
		kind: "redis", Traits: Traits{Recovery: 20 * time.Second}, read: readRedis,
		images: `(redis|valkey)(-stack|-stack-server|-bundle|-cluster)?|keydb`, programs: `(redis|redis-stack|valkey|keydb)-server`,
		names: `redis|valkey`, variables: `(REDIS|VALKEY)_(ARGS|EXTRA_FLAGS|AOF_ENABLED|REPLICATION_MODE)`, ports: `6379`, health: `(redis|valkey)-cli|--(appendonly|requirepass)`,
	}
}

// redisSettings merges the settings of variables, files and flags.
func redisSettings(b *broker) options {
	o := options{}
	variable := func(name string) string { return b.variable("REDIS_"+name, "VALKEY_"+name) }
	// Other images ignore Bitnami's variables, which projects often set nevertheless.
	official := isOfficial(b.Image, "redis") || matches(`(^|/)valkey/valkey([:@]|$)`, b.Image)
	likeBitnami := isBitnami(b.Image) || variable("AOF_ENABLED") != "" && !official
	if likeBitnami && !matches(`(?m)^\S*-server\b`, b.script()) {
		o.add("appendonly", cmp.Or(variable("AOF_ENABLED"), "yes"))
		o.add("requirepass", variable("PASSWORD"))
		o.add("port", variable("PORT_NUMBER"))
		o.add("aclfile", variable("ACLFILE"))
		o.add("slaveof", cmp.Or(variable("MASTER_HOST"), variable("PRIMARY_HOST")))
		if isOn(variable("TLS_ENABLED")) {
			o.add("port", "0")
			o.add("tls-port", cmp.Or(variable("TLS_PORT_NUMBER"), variable("TLS_PORT"), "6379"))
			o.add("tls-cert-file", variable("TLS_CERT_FILE"))
			o.add("tls-auth-clients", variable("TLS_AUTH_CLIENTS"))
		}
	}
	o.addLines(b.textOf(`/mounted-etc/.*\.conf$|^/redis-stack\.conf$`))
	if len(b.args) > 0 && !strings.HasPrefix(b.args[0], "-") {
		const guesses = "the port, the login, the replicas and the persistence"
		text := b.readFile(b.args[0], guesses)
		for _, included := range (options{}).addLines(text)["include"] {
			o.addLines(b.readFile(included, guesses))
		}
		o.addLines(text)
	}
	extra := ""
	if !isOfficial(b.Image, "redis") {
		extra = variable("EXTRA_FLAGS") + " " + variable("ARGS")
	}
	return o.addLines(strings.ReplaceAll(" "+extra+" "+strings.Join(b.args, " "), " --", " \n"))
}

func readRedis(b *broker) bool {
	if slices.Contains(b.args, "--sentinel") || strings.Contains(b.Repository(), "sentinel") {
		return false
	}
	o := redisSettings(b)
	b.node.Address, b.peers = b.at(o.get("port"), "6379"), o.get("replicaof", "slaveof")
	b.store = path.Join(cmp.Or(o.get("dir"), "/data"), cmp.Or(o.get("dbfilename"), "dump.rdb"))
	isReplica := b.peers != "" && !strings.EqualFold(b.peers, "no one")
	for _, c := range b.project { // a job may attach the replica
		for line := range strings.Lines(c.script()) {
			if primary := find(`(?i)\s(?:replica|slave)of\s+(\S+)\s+\d`, line); primary != "" && b.NamedIn(find(`-cli\s.*?-h\s+(\S+)`, line)) {
				b.peers, b.Needs, isReplica = b.peers+" "+primary, append(b.Needs, c.Service), true
			}
		}
	}
	if o.get("port") == "0" {
		b.node.Address = b.at(o.get("tls-port"))
		b.useTLS(o.get("tls-cert-file"), cmp.Or(o.get("tls-auth-clients"), "yes") == "yes")
	}
	logInToRedis(b, o)
	if isOn(o.get("cluster-enabled")) || strings.HasSuffix(b.Repository(), "-cluster") {
		b.refuse("is part of a sharded Redis Cluster, which Pestle does not support; test one primary, with or without replicas")
	}
	if !isReplica {
		findRedisLosses(b, o)
	}
	for _, c := range b.project {
		if strings.Contains(c.Repository()+c.script(), "sentinel") && matches(`redis|valkey`, c.Image+c.script()) && b.NamedIn(c.Text()+"\n"+c.textOf(`sentinel`)) {
			b.Needs = append(b.Needs, c.Service)
		}
	}
	client := cmp.Or(find(`(valkey|keydb)`, b.Repository()), "redis") + "-cli -p " + portOf(b.node.Address)
	if b.Auth.User != "" {
		client += " --user " + b.Auth.User
	}
	if name := b.Auth.PasswordEnv; name != "" {
		client += ` --no-auth-warning -a "$` + strings.Replace(name, secretVariable, "YOUR_PASSWORD_VARIABLE", 1) + `"`
	}
	b.Client = strings.Replace(client, "YOUR_PASSWORD_VARIABLE", secretVariable, 1) + " -e"
	b.Listing = []string{"sh", "-c", client + " LRANGE YOUR_LIST 0 -1"}
	return true
}

func findRedisLosses(b *broker, o options) {
	hasOwnFile := len(b.args) == 0 && !matches(`^(`+redisImages().images+`)$`, b.Repository())
	if hasOwnFile && o.get("appendonly") == "" {
		b.guess("The image of " + b.Service + " may have a configuration file, so the port, the login, the replicas and the persistence are guesses.")
	}
	if matches("[$`]", o.get("appendonly")+o.get("appendfsync")) {
		b.guess("A command computes the persistence of " + b.Service + ", so Pestle cannot tell whether it is safe.")
	}
	switch {
	case b.isGuessed:
	case !isOn(o.get("appendonly")):
		ignored := ""
		if isOn(b.variable("REDIS_AOF_ENABLED", "VALKEY_AOF_ENABLED")) {
			ignored = " Only Bitnami's image reads the variable AOF_ENABLED."
		}
		b.losesInKill("Without appendonly, a kill of " + b.Service + " loses the data since its last snapshot, which fails the test. Start " + b.Service + " with --appendonly yes." + ignored)
		fallthrough
	case !strings.EqualFold(o.get("appendfsync"), "always"):
		b.Losses = append(b.Losses, Loss{target.PowerWasLost, "Without appendfsync always, a power loss of " + b.Service + " loses its last writes. Start " + b.Service + " with --appendonly yes --appendfsync always."})
	}
	ofContainer := b.MemoryLimit
	if b.isGuessed { // an unread file may set maxmemory
		ofContainer = 0
	}
	if warning := maxmemory.Warning(b.Service, o.get("maxmemory"), o.get("maxmemory-policy"), ofContainer); warning != "" {
		b.warn(warning)
	}
}

func logInToRedis(b *broker, o options) {
	rules := o.addLines(b.file(o.get("aclfile")).Text)["user"]
	i := slices.IndexFunc(rules, func(rule string) bool { return strings.HasPrefix(rule, "default ") })
	if i < 0 {
		if password := o.get("requirepass"); password != "" {
			b.logIn("", password)
		}
		return
	}
	for _, rights := range []string{`\+@all|allcommands`, `\+@(stream|write)`} {
		for _, rule := range append([]string{rules[i]}, rules...) {
			if matches(`\son\b`, rule) && matches(rights, rule) {
				if !matches(`^default .*\bnopass\b`, rule) {
					b.logIn(strings.Fields(rule)[0], find(`\s"?>([^\s"]+)`, rule))
				}
				return
			}
		}
	}
	b.refuse("has no user that may use streams; give one +@stream +@connection +@transaction +info")
}

func redisRecipe(t target.Target, _ systems.Node, at systems.Site) (Recipe, error) {
	if t.Size() > 1 {
		return Recipe{}, errors.New("target.nodes must be 1, because the images have no common way to run a sentinel")
	}
	r := Recipe{Data: at.Dir, Entrypoint: redisEntrypoint(t.Image), Command: redis.System{Target: t}.Arguments(at.Dir, t.Version)}
	if t.Config != nil {
		const file = configDir + "/redis.conf"
		owners, files := t.Config.Texts(configDir)
		files[file] = owners
		r.Files, r.Command = files, append([]string{"--include", file}, r.Command...) // every entry point passes flags on
	}
	return r, nil
}

// redisEntrypoint returns the server's program if the image's own entry point takes no flags, or else nil.
func redisEntrypoint(image string) []string {
	if isBitnami(image) || strings.Contains(image, "redis-stack") {
		return []string{cmp.Or(find(`(valkey)`, image), "redis") + "-server"}
	}
	return nil
}
