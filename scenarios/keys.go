//det:ring0

package scenarios

import (
	"maps"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/internal/form"
	"pestle/internal/worlds"
	"pestle/services"
	"pestle/systems/target"
)

// keys builds the table of scenario keys. Callers that look up many keys should reuse the
// result.
func keys() form.Table {
	all := append(topKeys(), workloadKeys()...)
	all = append(all, composeKeys()...)
	all = append(all, valueKeys()...)
	all = append(all, topicKeys()...)
	all = append(all, clientProgramKeys()...)
	all = append(all, services.Keys()...)
	all = append(all, filesKeys()...)
	all = append(all, phaseKeys()...)
	all = append(all, featureKeys()...)
	all = append(all, faultKeys()...)
	all = append(all, omissionKeys()...)
	all = append(all, episodeKeys()...)
	all = append(all, unsupportedKeys()...)
	all = append(all, mixKeys()...)
	return append(all, requirementKeys()...)
}

func topKeys() []form.Key {
	return slices.Concat(scenarioKeys(), targetKeys(), authKeys(), networkKeys())
}

func scenarioKeys() []form.Key {
	return []form.Key{
		{Path: "name", Shape: form.Slug, Required: true, About: "The name of the scenario, which appears in runs and reports."},
		{Path: "about", Shape: form.Text, Hi: 2000, About: "A description of what the scenario tests."},
		{Path: "baseline", Shape: form.Text, Hi: 200, About: "For a scenario that reproduces a known bug: a setting that avoids the bug, written as for --set. With this setting, the scenario is expected to pass."},
		{Path: "general", Shape: form.Text, Hi: 200, About: "For a scenario that reproduces a known bug: a general-purpose scenario that finds the same bug in this target."},
		{Path: "worlds", Shape: form.Choices, Lo: 1, Choices: worlds.Names(), About: "The environments in which the scenario can run (the values of --world), with the preferred one first. The default is every environment that supports the scenario."},
	}
}

// targetKeys builds the keys under target from the declarations in target.Kinds.
func targetKeys() []form.Key {
	var kinds, abouts, durabilities, can []string
	var sizes []int64
	var settings []form.Key
	for _, k := range target.Kinds() {
		kinds, abouts = append(kinds, k.Name), append(abouts, k.Name+" is "+k.About)
		for _, n := range k.Nodes {
			sizes = append(sizes, int64(n))
		}
		for _, s := range k.Settings {
			one := form.Key{Path: "target.settings." + s.Name, Shape: form.Drawn, Choices: s.Choices, OrDuration: s.Durations != "", About: "For " + k.Name + ": " + strings.TrimSuffix(s.About, ".") + "."}
			if len(s.Spellings) > 0 {
				one.Choices, one.Verbatim = slices.Concat(s.Choices, slices.Sorted(maps.Keys(s.Spellings))), true
			}
			if len(s.Choices) == 0 {
				one.Shape, one.Lo, one.Hi = form.Number, s.Least, s.Most
			}
			settings = mergeSetting(settings, one)
		}
		if len(k.Durability) > 0 {
			durabilities = append(durabilities, k.Durability...)
			can = append(can, k.Name+": "+strings.Join(k.Durability, ", "))
		}
	}
	slices.Sort(sizes)
	all := []form.Key{
		{Path: "target", Shape: form.Map, Choices: []string{target.None}, About: "The system under test. If the value is none, Pestle starts no broker, and the queue is a store or another peer of the application; that requires application.send."},
		{Path: "target.kind", Shape: form.Choice, Choices: kinds, Default: kinds[0], About: "The kind of system to test (" + strings.Join(abouts, "; ") + ")."},
		{Path: "target.file", Shape: form.Text, Hi: maxPath, About: "The path of a system file, which describes a system that Pestle has no adapter for. A relative path starts at the scenario's directory. It replaces target.kind, declares its own target.settings, and requires --world process."},
		{Path: "target.version", Shape: form.Text, Hi: maxVersion, About: "The release to test, such as 4.0.0, for the systems that pestle systems install can download. The default is the newest installed release."},
		{Path: "target.nodes", Shape: form.OneOf, Set: slices.Compact(sizes), Default: "1", About: "The number of brokers, which are named broker-1, broker-2 and so on. From a list, each seed picks one number."},
		{Path: "target.durability", Shape: form.Choice, Choices: distinct(durabilities), About: "Where the broker stores a message before it acknowledges it. The default is the safe choice (" + strings.Join(can, "; ") + ")."},
	}
	if len(settings) > 0 {
		all = append(all, form.Key{Path: "target.settings", Shape: form.Map, About: "Settings that are specific to one kind of system. From a list of values, each seed picks one."})
	}
	return slices.Concat(all, settings, []form.Key{
		{Path: targetDrawKey, Shape: form.Choice, Choices: []string{"independent", pairwise}, Default: "independent", About: "How a seed picks from the lists in target.settings. With pairwise, consecutive seeds take turns, so that a few of them cover every pair of values of any two settings."},
		{Path: imageKey, Shape: form.Text, Hi: maxPath, About: "The container image from which the brokers run, such as apache/kafka:4.0.0, in place of an installed release. It selects the docker world, and the faults are those of a Compose project."},
		{Path: configKey, Shape: form.Text, Hi: maxPath, About: "The path of your own redis.conf, server.properties, nats-server.conf or rabbitmq.conf, with which the brokers start. A relative path starts at the scenario's directory. Pestle overrides only what ties the file to a machine, and pestle plan lists that. It requires target.image, or root and --world process."},
		{Path: "target.flags", Shape: form.Flags, Hi: maxFlags, About: "Extra command-line flags for the brokers."},
		{Path: "target.program", Shape: form.Text, Hi: maxPath, About: "The absolute path of another pestle binary, such as an older release, whose broker is tested. It applies only to target.kind: pestle, and cannot be used with --world sim. With --world docker, the binary must be statically linked."},
		{Path: "target.level", Shape: form.Number, Lo: 1, Hi: target.MaxLevel, About: "The feature level at which the cluster starts. The default is the highest. The level is raised by a fault that sets then: finalize, and by a fault that adds a broker. It applies only to target.kind: pestle."},
		{Path: "target.tls", Shape: form.Choice, Choices: []string{"off", "on"}, Default: "off", About: "Whether every link uses mutual TLS: between brokers, from NSQ clients and for HTTP. The run creates its own certificates. It applies only to target.kind: pestle, and requires --world process."},
		{Path: "target.running", Shape: form.List, Lo: 1, Hi: target.MaxRunning, About: "The brokers of an existing cluster, which requires --world process, or of the Compose project. The first is broker-1."},
		form.ServiceKey("target.running[].service", "The service of the Compose project that runs this broker. Its address is then the one that the other services use."),
		{Path: "target.running[].address", Shape: form.Address, Required: true, About: "The host:port that clients connect to, exactly as the cluster advertises it."},
		{Path: "target.running[].http", Shape: form.Address, About: "The host:port of the broker's HTTP administration interface, for systems that have one."},
		command("start", "starts the broker after a kill or stop, and is harmless if the broker is already running"),
		command("kill", "kills the broker immediately, like SIGKILL"),
		command("stop", "stops the broker gracefully, like SIGTERM"),
		command("pause", "suspends the broker, like SIGSTOP"),
		command("resume", "resumes the suspended broker, like SIGCONT"),
		{Path: existingTopicKey, Shape: form.Text, Hi: maxAuthName, About: "For an account that may not create topics: a Kafka topic, a NATS or Redis stream, or a RabbitMQ exchange of target.running. The run adds its messages, which the topic's other consumers receive too, and ignores all others."},
		{Path: "target.disk", Shape: form.Choice, Choices: []string{"honest", target.DiskSlow, target.DiskLying}, Default: "honest", About: "How the brokers' disks behave. Slow and lying disks are not available with --world process. A slow disk takes 20 ms or more for each sync, like a spinning disk, so a power loss finds more unsynced data. A lying disk reports syncs that it did not perform, so a power loss is expected to lose messages."},
		{Path: "target.plant", Shape: form.Slug, About: "The name of a deliberate bug that pestle selftest builds into the broker. The run requires a binary that was built with this bug. It applies only to target.kind: pestle."},
		{Path: "target.knobs", Shape: form.Map, About: "The file, cache and log sizes of Pestle's broker, chosen at random for each seed. They affect timing, but never the broker's guarantees."},
		{Path: "target.knobs.file_size", To: "knobs.file_size", Shape: form.Sizes, Lo: minFileSize, Hi: maxFileSize, Default: "16MiB", About: "The size of a journal file."},
		{Path: "target.knobs.cache", To: "knobs.cache", Shape: form.Sizes, Lo: 1, Hi: maxCache, Default: "16MiB", About: "The size of the in-memory cache of message bodies. Other bodies are read back from the journal."},
		{Path: "target.knobs.log", To: "knobs.log", Shape: form.Sizes, Lo: minLog, Hi: maxLog, About: "The size of the log that each Raft group keeps in memory for lagging followers. A follower that lags further gets a snapshot. The default is 8MiB."},
	})
}

// command returns the key for a command that controls an external broker, such as kill.
func command(name, does string) form.Key {
	return form.Key{Path: "target.running[]." + name, Shape: form.Command, Lo: 1, Hi: maxFlags, About: "The command that " + does + ". It is a list of a program and its arguments, and is not passed to a shell."}
}

// mergeSetting adds a setting's key to list. Settings of different systems that have the
// same name share one key.
func mergeSetting(list []form.Key, one form.Key) []form.Key {
	for i, k := range list {
		if k.Path == one.Path {
			list[i].Choices = distinct(append(slices.Clone(k.Choices), one.Choices...))
			list[i].Lo, list[i].Hi = min(k.Lo, one.Lo), max(k.Hi, one.Hi)
			list[i].Verbatim = k.Verbatim || one.Verbatim
			list[i].About += " " + one.About
			return list
		}
	}
	return append(list, one)
}

// distinct returns list without duplicates, in its original order.
func distinct(list []string) (out []string) {
	for _, word := range list {
		if !slices.Contains(out, word) {
			out = append(out, word)
		}
	}
	return out
}

func networkKeys() []form.Key {
	return []form.Key{
		{Path: "network", Shape: form.Map, About: "The behaviour of the network when no fault is active, chosen at random for each seed. This key requires --world sim."},
		{Path: "network.latency", To: "network.latency", Fine: true, Shape: form.Durations, Lo: 0, Hi: maxLatency, Default: "100us", About: "The minimum one-way latency of a packet."},
		{Path: "network.spread", To: "network.spread", Fine: true, Shape: form.Durations, Lo: 0, Hi: maxLatency, Default: "200us", About: "The average extra latency of a packet. Most packets get less, and a few get much more."},
		{Path: "network.asymmetry", To: "network.asymmetry", Shape: form.Percents, Lo: 0, Hi: 1000, Default: "0%", About: "The chance that one direction of a link is slower than the others for the whole run."},
		{Path: "network.slower_by", To: "network.slower_by", Fine: true, Shape: form.Durations, Lo: 0, Hi: maxLatency, Default: "0s", About: "The maximum extra latency of a link that network.asymmetry makes slower."},
	}
}

// ownClient is the value of workload.client that selects Pestle's own client.
const ownClient = "pestle"

// clients lists the values of workload.client, across all systems.
func clients() []string {
	list := []string{ownClient}
	for _, k := range target.Kinds() {
		list = append(list, k.Clients...)
	}
	return distinct(list)
}

func workloadKeys() []form.Key {
	return []form.Key{
		{Path: "workload", Shape: form.Map, About: "The producers and consumers, and what they do."},
		{Path: "workload.topic", Shape: form.Text, Hi: services.MaxLiteralName, Default: "orders", About: "The topic that all messages are published to: 1 to 64 letters, digits, dots, - and _. To test the brokers of a Compose project or a configuration file, the default is pestle-test. With an application, it can be as long as the system allows, and with Redis and RabbitMQ it can also have characters such as : and /."},
		{Path: "workload.delivery", Shape: form.Choice, Choices: []string{"at-least-once", "at-most-once", "idempotent"}, Default: "at-least-once", About: "The delivery guarantee to test. With at-most-once, producers never resend a message, and consumers of a log commit each message before they process it. With idempotent, the client sends each message's ID as its idempotency key, and no retry may store a second copy; that needs a client that supports such keys, or Kafka, whose producers then use sequence numbers."},
		{Path: "workload.consume", Shape: form.Choice, Choices: []string{"always", "after-chaos"}, Default: "always", About: "When the consumers run. With after-chaos, the channel is created and its consumers start in the drain phase, so no message is in flight while faults are active."},
		{Path: "workload.discovery", Shape: form.Choice, Choices: []string{noDiscovery, target.BuiltInDiscovery, target.LookupdDiscovery}, Default: noDiscovery, About: "How consumers find the brokers. With none, they are given every address. With built-in, they ask Pestle's brokers. With lookupd, they ask a daemon that the run starts: pestle lookupd, or nsqlookupd for the target nsq. Discovery needs --world process, and enables the properties join and directory-truth."},
		{Path: "workload.client", Shape: form.Choice, Choices: clients(), Mapping: target.ByCommand, Default: ownClient, About: "The client that connects to the target. The value pestle selects Pestle's own client, which records every event and reconnects immediately. The value go-nsq selects the official NSQ client with its default settings. With http, producers publish over HTTP. The value pestle-go selects the library pestle/client. A mapping with the key command runs your own client program, and needs --world process. With --world sim, only pestle is supported."},
		{Path: "workload.producers", Shape: form.Map, About: "The producer processes."},
		{Path: "workload.producers.count", Shape: form.Number, Lo: 1, Hi: maxProducers, Default: "1", About: "The number of producer processes."},
		{Path: "workload.producers.rate", To: "producer.interval", Shape: form.Rates, Lo: 1, Hi: maxRate, Default: "50/s", About: "The number of messages that each producer sends per second, while fewer than pending messages wait for an outcome. If you set it, the gate requires that the producers reach 90 % of it while no fault is active. If you give a range, each producer gets a random value from it."},
		{Path: "workload.producers.pending", To: "producer.pending", Shape: form.Numbers, Lo: 1, Hi: maxPending, Default: "1", About: "The maximum number of messages that a producer has waiting for an outcome. With 1, a producer sends in strict order. If you give a range, each producer gets a random value from it."},
		{Path: "workload.payload", To: "producer.min_size..max_size", Shape: form.Sizes, Lo: 1, Hi: maxPayload, Default: "100..1099", About: "The size of a message in bytes, without the ID and checksum that Pestle adds. If you give a range, each message gets a random value from it."},
		messageKeysKey(),
		{Path: "workload.send", Shape: form.Map, About: "The timeout and retries of a send."},
		{Path: "workload.send.timeout", To: "workload.timeout", Shape: form.Duration, Lo: minTimeout, Hi: maxSendTimeout, Default: "1s", About: "How long a producer waits for a response before it records the outcome of the send as unknown."},
		{Path: "workload.send.tries", To: "workload.tries", Shape: form.Number, Lo: 1, Hi: maxTries, About: "The maximum number of times that one message is sent. Without this key, a producer retries until phases.recovery has passed after the last fault. In a test of a service, the default is 4, or 100 with application.send. With at-most-once it is always 1."},
		{Path: "workload.send.backoff", To: "workload.backoff", Shape: form.Duration, Lo: minBackoff, Hi: maxBackoff, Default: "50ms", About: "The delay before the first retry. It doubles with each further retry, up to a minute. Without tries, it stops growing at 250ms."},
		{Path: "workload.defer", Shape: form.Map, About: "Deferred publishes, which are messages that the target must hold back for a given time."},
		{Path: "workload.defer.share", To: "producer.defer_permille", Shape: form.Percents, Lo: 0, Hi: 1000, Required: true, About: "The share of messages that are deferred. If you give a range, each producer gets a random value from it."},
		{Path: "workload.defer.by", To: "producer.defer_min..defer_max", Shape: form.Durations, Lo: millisecond, Hi: maxDefer, Required: true, About: "How long a message is deferred, in whole milliseconds. If you give a range, each message gets a random value from it."},
		{Path: "workload.channels", Shape: form.List, Lo: 1, Hi: maxChannels, About: "The channels of the topic, each of which receives every message. The default is one channel with a single consumer and one that two consumers share."},
		{Path: "workload.channels[].name", Shape: form.Name, Required: true, About: "The name of the channel."},
		{Path: "workload.channels[].consumers", Shape: form.Number, Lo: 1, Hi: maxConsumers, Default: "1", About: "The number of consumer processes that share the channel. With several, order is checked only for each key; see workload.keys."},
		{Path: "workload.channels[].in_flight", To: "consumer.in_flight", Shape: form.Numbers, Lo: 1, Hi: maxInFlight, Default: "1", About: "The maximum number of unfinished messages that a consumer holds (RDY in NSQ). If you give a range, each consumer gets a random value from it."},
		{Path: "workload.channels[].work", To: "consumer.work_max", Shape: form.Durations, Lo: 0, Hi: maxWork, Default: "0s", About: "The maximum time that a consumer takes to process a message; each message takes a random time up to it. If you give a range, each consumer gets a random value from it."},
		{Path: "workload.channels[].requeue", To: "consumer.requeue_permille", Shape: form.Percents, Lo: 0, Hi: maxRequeuePermille, Default: "0%", About: "The share of first deliveries that a consumer requeues. If you give a range, each consumer gets a random value from it."},
		{Path: "workload.channels[].requeue_delay", To: "consumer.requeue_delay", Shape: form.Durations, Lo: 0, Hi: maxRequeueDelay, Default: "0s", About: "How long the target must hold a requeued message before it delivers it again. If you give a range, each consumer gets a random value from it."},
		{Path: "workload.channels[].forget", To: "consumer.forget_permille", Shape: form.Percents, Lo: 0, Hi: maxRequeuePermille, Default: "0%", About: "The share of first deliveries that a consumer never responds to, so that they are redelivered when their lease expires. A consumer ignores one message at a time, and none if its in_flight is 1. If you give a range, each consumer gets a random value from it."},
		{Path: "workload.msg_timeout", To: "workload.msg_timeout", Shape: form.Durations, Lo: minMsgTimeout, Hi: maxMsgTimeout, Default: "5s", About: "The lease of a delivery: a message that is not finished or requeued within this time is delivered again. With an application, it is also accepted for a system without leases, and says how long a redelivery to the service can take. If you give a range, each seed gets a random value from it."},
	}
}

func phaseKeys() []form.Key {
	return append([]form.Key{
		{Path: "phases", Shape: form.Map, About: "The lengths of the run's phases."},
		{Path: "phases.warm_up", Shape: form.Map, About: "The warm-up phase, in which the workload runs before the first fault."},
		{Path: "phases.warm_up.acks", To: "phases.warm_up_acks", Shape: form.Number, Lo: 0, Hi: maxWarmUpAcks, Default: "100", About: "The number of messages that must be acknowledged before the chaos phase begins."},
		{Path: "phases.warm_up.within", To: "phases.warm_up_within", Shape: form.Duration, Lo: minWarmUp, Hi: maxWarmUp, Default: "1m", About: "The time limit of the warm-up. If it is exceeded, the run is inconclusive."},
		{Path: "phases.chaos", To: "phases.chaos", Shape: form.Duration, Lo: minChaos, Hi: maxChaos, Default: "1m", About: "The length of the chaos phase, in which faults are injected."},
		{Path: "phases.quiet", Shape: form.Map, About: "The quiet windows: parts of the chaos phase without faults, in which the progress properties are checked."},
		{Path: "phases.quiet.every", Shape: form.Duration, Lo: minQuiet, Hi: maxChaos, Default: "18s", About: "The time from the start of the chaos phase to the first quiet window (a period without faults), and between the starts of consecutive windows."},
		{Path: "phases.quiet.for", Shape: form.Duration, Lo: minQuiet, Hi: maxChaos, Default: "12s", About: "The length of a quiet window (a period without faults). A window that would end after the chaos phase is left out."},
		{Path: "phases.recovery", To: "phases.recovery", Shape: form.Duration, Lo: minRecovery, Hi: maxRecovery, About: "The time limit of the progress checks: during a quiet window (a period without faults), the system is expected to acknowledge a send and deliver a message within this time. The default is 8s (40s with compose or target.image), or two thirds of the window if that is shorter. With those keys and none of chaos, quiet and recovery, the chaos phase lasts 90s, its last 44s are quiet, and this limit is 40s."},
		{Path: "phases.drain", To: "phases.drain_within", Shape: form.Duration, Lo: minDrain, Hi: maxDrain, Default: "1m", About: "The time limit for the backlog to reach zero after all faults are healed. A missing effect of an application is then awaited for the same time. With faults: standard, the default is 65m, or 70s if time cannot be skipped, so a value below 65m shortens that wait."},
	}, readReplicasKeys()...)
}

func featureKeys() []form.Key {
	all := []form.Key{{Path: "features", Shape: form.Map, About: "Optional behaviours of clients and operators. Each value is the chance that a seed has the feature, and the default is 0%."}}
	for _, f := range features() {
		all = append(all, form.Key{Path: "features." + f.name, Shape: form.Percent, Lo: 0, Hi: 1000, About: f.about})
	}
	all = append(all, processKeys()...)
	return append(all, []form.Key{
		{Path: "few", Shape: form.Map, About: "Limits on how many features and optional faults one seed enables. Enabling a few at a time finds more bugs than enabling all at once."},
		{Path: "few.features", Shape: form.Numbers, Lo: 0, Hi: maxFaultLines, About: "The maximum number of features in one seed. By default there is no limit."},
		{Path: "few.faults", Shape: form.Numbers, Lo: 0, Hi: maxFaultLines, About: "The maximum number of optional entries of faults (those with a chance below 100%) that one seed enables. By default there is no limit."},
		{Path: "few.groups", Shape: form.Number, Lo: 1, Hi: maxFaultLines, About: "The number of fault groups that one seed runs. Consecutive seeds take turns, so that they soon cover all groups. By default every seed runs every group."},
		{Path: "groups", Shape: form.Slugs, Hi: maxFaultLines, About: "The fault groups that every seed runs, instead of those that it would draw. Write [] for none. This key is meant for --set."},
	}...)
}

func faultKeys() []form.Key {
	var kinds, shapes, points []string
	most := int64(0)
	for _, k := range faults.Kinds() {
		kinds = append(kinds, string(k.Kind))
		most = max(most, k.MaxFor)
	}
	for _, f := range faults.Shapes() {
		shapes = append(shapes, string(f.Shape))
	}
	for _, p := range faults.Points() {
		points = append(points, p.Name)
	}
	all := []form.Key{
		{Path: "faults", Shape: form.List, Hi: maxFaultLines, Choices: []string{hazardsWord, services.FaultsWord, filesKey}, About: "The faults to inject. Each entry of this list, called a fault line, gets its random values independently of the others. The default is hazards, for the faults that test every hazard of a broker. With an application, the default kills it and its brokers, and with workload.consume: after-chaos it pauses and kills brokers and cuts their power. Write [] for no faults, or files for a fault at every file operation of one broker. With an application, write standard for outages and a fault at each of its steps."},
		{Path: "faults[].name", Shape: form.Slug, About: "A name for this entry of the faults list, which another entry can refer to in after.fault. In the path of a --set flag, it can replace the entry's index."},
		{Path: "faults[].group", Shape: form.Slug, About: "The fault group that this entry belongs to; see few.groups. A group runs after the faults that have no group, and extends the chaos phase. Its entries run in the order of the file, each once the previous one has ended and all brokers are ready. A quiet window follows if a progress property is required. An entry that sets after.fault belongs to the group of its trigger."},
		{Path: "faults[].kind", Shape: form.Choice, Choices: kinds, Required: true, About: "The kind of fault."},
		{Path: "faults[].target", Shape: form.Text, Hi: 2 * maxName, About: "The process that the fault hits. It is required, except for operations and command, where the default is broker. Give a process name such as broker-2, or a role (broker, producer, consumer, consumer-<channel> or application) to hit a random process with that role. An entry of application.processes is a target by its name, such as db or worker-2. In a cluster, a Raft role (leader, follower, follower-<n>, metadata-leader or metadata-follower) selects the broker that has it when the fault begins. The values followers, majority and brokers hit several brokers at once. With after.fault, the value same is the process that the triggering fault hit, other is one of the other brokers, and others is all of them."},
		{Path: "faults[].chance", Shape: form.Percent, Lo: 0, Hi: 1000, Default: "100%", About: "The chance that a seed's plan includes this entry of the faults list. If the chance is below 100%, a fault that does not fit into the chaos phase is left out instead of causing an error."},
		{Path: "faults[].with", Shape: form.Text, Hi: faults.MaxWord, About: "A condition on a key of target.settings, such as sync_interval=always or sync_interval!=2m. Only the plans that meet it include this entry of the faults list. A vertical bar separates several values, and the word and joins several conditions."},
		{Path: "faults[].times", Shape: form.Numbers, Lo: 1, Hi: maxTimes, Default: "1", About: "How many times this fault is injected."},
		{Path: "faults[].for", Shape: form.Durations, Lo: 0, Hi: most, About: "The duration of the fault. Its exact meaning and its limits depend on the kind of fault."},
	}
	all = append(all, faultParameterKeys()...)
	all = append(all, adminKeys()...)
	return append(all, []form.Key{
		{Path: "faults[].aim", Shape: form.Durations, Lo: 0, Hi: faults.MaxAim, About: "Aims the fault at a delivery. When the fault is due, it waits until a producer sends a message, and starts this long afterwards. Give a range from 0ms to the time that a consumer takes for one message."},
		{Path: "faults[].when", Shape: form.Choice, Choices: []string{"last"}, About: "With the value last, the fault comes after all faults that have a fixed time, and extends the chaos phase. Use it for a fault that is too long to fit otherwise. Such a fault does not count towards the limit that the key few.faults sets."},
		{Path: "faults[].otherwise", Shape: form.Choice, Choices: []string{string(faults.Kill)}, About: "Only for the power-loss fault. With the value kill, the broker is killed instead where its power cannot be cut: without root, in containers for another system than Pestle's broker unless compose.allow permits it, and in an existing cluster. The verdict then lists the power loss as omitted."},
		{Path: "faults[].overlap", Shape: form.Choice, Choices: []string{"off", "on"}, Default: "off", About: "Whether a fault that sets after.fault starts even if its target has another fault or too many brokers are away. It is implied by the targets same, other and others, and for a fault that is due while its trigger would otherwise block it."},
		{Path: "faults[].shape", Shape: form.Choice, Choices: shapes, About: "How a partition splits the processes."},
		{Path: "faults[].peer", Shape: form.Text, Hi: 2 * maxName, About: "The process at the other end of the affected link. It takes the same values as the fault's target key."},
		{Path: "faults[].program", Shape: form.Text, Hi: faults.MaxProgram, About: "For the upgrade fault, the absolute path of the binary that the brokers are restarted with. The default is the binary that runs the scenario. Before the upgrade, the brokers run target.program."},
		{Path: "faults[].first", Shape: form.Choice, Choices: []string{faults.FirstDrain}, About: "Only for the upgrade, rolling-restart and remove faults. With the value drain, leadership is moved away from each broker before it is stopped or removed."},
		{Path: "faults[].then", Shape: form.Choice, Choices: []string{faults.ThenRollback, faults.ThenFinalize, faults.ThenReplace}, About: "The step that follows a cluster operation. After an upgrade or set-replicas, rollback returns to the previous binary or number of replicas. After an upgrade or rolling-restart, finalize raises the cluster's feature level. After a remove fault, replace adds a new broker for each removed one."},
		{Path: "faults[].after", Shape: form.Map, About: "A trigger that the fault waits for, instead of starting at a random time. Set exactly one of acks, attempts, fault and point."},
		{Path: "faults[].after.acks", Shape: form.Numbers, Lo: 1, Hi: maxAfterCount, About: "The fault waits until this many messages have been acknowledged since the start of the chaos phase."},
		{Path: "faults[].after.attempts", Shape: form.Numbers, Lo: 1, Hi: maxAfterCount, About: "The fault waits until this many sends have begun since the start of the chaos phase."},
		{Path: "faults[].after.fault", Shape: form.Slug, About: "The name of another entry of the faults list. This fault waits until that fault has taken effect. If they repeat, the first injection of this fault waits for the first of the other, the second for the second, and so on."},
		{Path: "faults[].after.point", Shape: form.Choice, Choices: append(points, anyPoint, anyStep), Phrase: `a file operation and a pattern, such as "rename *.log"`, About: "The fault waits until a broker reaches this point. A file point works for any system with --world process: it is one of open, read, create, write, sync, sync-dir, rename, truncate, allocate and remove, and then a pattern for the end of a path in the data directory, or {messages} for the files that hold messages. The other values are places in the code of Pestle's broker. With the value any-step, a random step of an operation on a queue is drawn for each fault, and with any, one of the other points. Unless the run uses --world sim, a fault that waits for such a place starts at a random time instead."},
		{Path: "faults[].after.count", Shape: form.Numbers, Lo: 1, Hi: maxAfterCount, Default: "1", About: "The fault waits until the broker has reached after.point this many times since the start of the chaos phase, or of the fault's group. This key requires after.point."},
		{Path: "faults[].after.process", Shape: form.Text, Hi: maxName, About: "The broker that triggers the fault by reaching after.point. The value any counts all brokers together. The default is the fault's target if that is a named or random broker, and otherwise any. If this key is set for a file point, the target broker means the broker that makes the call. This key requires after.point."},
		{Path: "faults[].after.repeat", Shape: form.Numbers, Lo: 1, Hi: maxRepeat, Default: "1", About: "How many times the fault is injected for each trigger. Each repetition comes after.delay after the planned end of the previous one. This key requires after.fault."},
		{Path: "faults[].after.delay", Shape: form.Durations, Lo: 0, Hi: maxTimeout, Default: "0s", About: "The delay between the trigger and the fault."},
	}...)
}

// faultParameterKeys returns a key for each numeric fault parameter, with the widest bounds
// that any fault kind accepts.
func faultParameterKeys() []form.Key {
	var all []form.Key
	for _, name := range faults.Numbers() {
		k := form.Key{Path: "faults[]." + name}
		var meanings []string          // in the order of first use
		kinds := map[string][]string{} // the fault kinds, by the parameter's meaning
		for _, s := range faults.Kinds() {
			p, takes := s.Param(name)
			switch {
			case !takes:
				continue
			case k.Shape == form.Map: // still the zero value, so no earlier fault kind has this parameter
				k.Shape, k.Lo, k.Hi = shapeOf(p), p.Min, p.Max
			default:
				k.Lo, k.Hi = min(k.Lo, p.Min), max(k.Hi, p.Max)
			}
			meanings = distinct(append(meanings, p.Is))
			kinds[p.Is] = append(kinds[p.Is], string(s.Kind))
		}
		for _, meaning := range meanings {
			k.About += " For " + strings.Join(kinds[meaning], " and ") + ", " + meaning + "."
		}
		k.About = strings.TrimSpace(k.About)
		all = append(all, k)
	}
	return all
}

// shapeOf returns the syntax in which a fault parameter is written.
func shapeOf(p faults.Param) form.Shape {
	switch {
	case p.Unit == faults.InNanoseconds && p.Min < 0:
		return form.Offsets
	case p.Unit == faults.InNanoseconds:
		return form.Durations
	case p.Unit == faults.InPermille:
		return form.Percents
	case p.Unit == faults.InPPM:
		return form.Millionths
	case p.Unit == faults.InBytes:
		return form.Sizes
	}
	return form.Numbers
}

func requirementKeys() []form.Key {
	return []form.Key{
		{Path: "properties", Shape: form.Choices, Lo: 1, Choices: propertySlugs(), About: "The properties that are required for a run to pass. The default is the seven from no-data-corruption to delivery-guarantee. It omits message-ordering if every channel has several consumers, and consumer-progress if every message is deferred. With an application, the properties that follow from its promises are always required, and by default only those."},
		{Path: "claims", Shape: form.Choices, Choices: claimNames(), About: "Situations that the run is meant to exercise. If one of them never occurs, the run is inconclusive. By default there are none."},
	}
}
