package images

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"pestle/systems"
	"pestle/systems/target"
)

// This file handles nsqd and Pestle's broker, which takes the same flags.

func nsqImages() system {
	return system{
		kind: "nsq", Traits: Traits{Recovery: 20 * time.Second, Independent: true, LosesOnKill: true}, read: readNSQ, images: `nsqd`, programs: `nsqd`,
		names: `nsqd?`, variables: `NSQD_OPTS`, ports: `4150`, health: `:4151/ping`,
	}
}

func pestleImages() system {
	return system{
		kind: "pestle", Traits: Traits{Recovery: 20 * time.Second}, read: readPestle, images: `pestled?`, programs: `pestled?`,
		names: `pestled?`, variables: `PESTLE_(DATA_PATH|CLUSTER|NODE_ID)`, ports: `4160`, health: `pestled? cluster ready|^broker --`,
	}
}

// readNSQListeners records the addresses and the login, and returns the settings by their flags' names.
func readNSQListeners(b *broker) options {
	o, file := options{}, cmp.Or(options{}.addFlags(b.args).get("config"), b.Env["PESTLE_CONFIG"])
	b.needFiles(file)
	for key, values := range (options{}).addLines(b.file(file).Text) {
		o[strings.ReplaceAll(key, "_", "-")] = values
	}
	o.addVariables(b.Env, "PESTLE_", "-")
	o.addFlags(b.args)
	b.node.Address, b.node.HTTP = b.at(o.get("tcp-address"), "4150"), b.at(o.get("http-address"), "4151")
	if required, policy := o.get("tls-required"), o.get("tls-client-auth-policy"); isOn(required) || required == "tcp-https" || strings.HasPrefix(policy, "require") {
		b.useTLS(o.get("tls-cert"), strings.HasPrefix(policy, "require"))
		if b.Auth.PlainHTTP = required == "tcp-https"; !b.Auth.PlainHTTP {
			b.node.HTTP = b.at(o.get("https-address"), "4152")
		}
	}
	if b.peers = o.get("auth-http-address", "auth-http-addresses"); b.peers != "" || o.get("access-file") != "" {
		b.Auth.TokenEnv = b.nameSecret(b.variable("PESTLE_TOKEN"))
	}
	return o
}

func readNSQ(b *broker) bool {
	if _, own := pestleImages().runsIn(b.Container); own {
		return false
	}
	o := readNSQListeners(b)
	b.group = strings.Join(slices.Sorted(slices.Values(slices.Concat(o["lookupd-tcp-address"], o["nsqlookupd-tcp-addresses"]))), " ")
	b.peers += " " + b.group
	b.warn("A kill makes nsqd lose the messages in memory and in flight, so the scenario stops it gracefully. To see that loss, run with --set restore=broker-kill.")
	return true
}

func readPestle(b *broker) bool {
	if len(b.args) > 0 && b.args[0] == "broker" {
		b.args = b.args[1:]
	}
	if len(b.args) > 0 && !strings.HasPrefix(b.args[0], "-") { // another subcommand
		return false
	}
	o := readNSQListeners(b)
	if b.peers += " " + o.get("cluster"); o.get("durability") == "memory" {
		b.losesInKill("With --durability=memory, a kill can lose messages. Remove that flag to keep them.")
	}
	return true
}

func nsqRecipe(t target.Target, n systems.Node, at systems.Site) (Recipe, error) {
	if t.Settings["discovery"] == "nsqlookupd" {
		return Recipe{}, errors.New("target.settings.discovery must be none")
	}
	return Recipe{Data: at.Dir, Entrypoint: []string{"nsqd"}, Command: append([]string{"--data-path=" + at.Dir, fmt.Sprint("--node-id=", n.Number)}, t.Flags...)}, nil
}

func pestleRecipe(t target.Target, n systems.Node, at systems.Site) (Recipe, error) {
	command := []string{"broker", "--data-path=" + at.Dir, "--durability=" + t.Durability}
	if t.Size() > 1 {
		var members []string
		for _, other := range at.Nodes {
			members = append(members, fmt.Sprintf("%d=%s", other.Number, other.Peer))
		}
		command = append(command, fmt.Sprint("--node-id=", n.Number), "--peer-address="+n.Peer, "--cluster="+strings.Join(members, ","))
	}
	if t.Level > 0 {
		command = append(command, fmt.Sprint("--initial-feature-level=", t.Level))
	}
	command = append(command, "--tcp-address=0.0.0.0:4150", "--http-address=0.0.0.0:4151")
	return Recipe{Data: at.Dir, Command: append(command, t.Flags...)}, nil
}
