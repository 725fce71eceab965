//det:ring0

package scenarios

import (
	"slices"
	"strings"

	"pestle/checker"
	"pestle/faults"
	"pestle/scenarios/form"
	"pestle/systems/target"
)

// keys builds the table of scenario keys. Callers that look up many keys should reuse the
// result.
func keys() form.Table {
	all := append(topKeys(), workloadKeys()...)
	all = append(all, phaseKeys()...)
	all = append(all, featureKeys()...)
	all = append(all, faultKeys()...)
	return append(all, requirementKeys()...)
}

func topKeys() []form.Key {
	return slices.Concat(scenarioKeys(), targetKeys(), networkKeys())
}

func scenarioKeys() []form.Key {
	return []form.Key{
		{Path: "name", Shape: form.Slug, Required: true, About: "name of the scenario; runs and reports carry it"},
		{Path: "about", Shape: form.Text, Hi: 2000, About: "for people: what the scenario is for"},
		{Path: "control", Shape: form.Text, Hi: 200, About: "of one that shows a known bug: the setting, as after --set, with which it has to pass"},
		{Path: "general", Shape: form.Text, Hi: 200, About: "likewise: a scenario that was not made for the bug, and finds it as well when its target is this one"},
		{Path: "worlds", Shape: form.Choices, Lo: 1, Choices: worlds(), About: "worlds it can run in, the preferred one first; all that can carry it out unless said otherwise"},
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
			one := form.Key{Path: "target.settings." + s.Name, Shape: form.Drawn, Choices: s.Choices, About: k.Name + ": " + s.About}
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
		{Path: "target", Shape: form.Map, About: "the system under test"},
		{Path: "target.kind", Shape: form.Choice, Choices: kinds, Default: kinds[0], About: "the system: " + strings.Join(abouts, "; ")},
		{Path: "target.version", Shape: form.Text, Hi: maxVersion, About: "release of it, such as 4.0.0, for kinds that pestle systems install can fetch; the newest that is installed unless said otherwise"},
		{Path: "target.nodes", Shape: form.OneOf, Set: slices.Compact(sizes), Default: "1", About: "brokers in the cluster, broker-1 and so on; one of a list is drawn for each seed"},
		{Path: "target.durability", Shape: form.Choice, Choices: distinct(durabilities), About: "what it does before it acknowledges, the safe one unless said otherwise (" + strings.Join(can, "; ") + ")"},
	}
	if len(settings) > 0 {
		all = append(all, form.Key{Path: "target.settings", Shape: form.Map, About: "what else can be chosen of a kind; one of a list is drawn for each seed"})
	}
	return slices.Concat(all, settings, []form.Key{
		{Path: "target.flags", Shape: form.Flags, Hi: maxFlags, About: "extra flags for the target's program"},
		{Path: "target.program", Shape: form.Text, Hi: maxPath, About: "pestle only, not in sim: whole path of another pestle program, such as an older release, whose broker is tested; in docker it must be static and have the tag chaos"},
		{Path: "target.running", Shape: form.List, Lo: 1, Hi: target.MaxRunning, About: "the brokers of a cluster that runs already and that Pestle does not start, broker-1 first; in process only"},
		{Path: "target.running[].address", Shape: form.Address, Required: true, About: "host:port where clients connect, as the cluster itself tells them"},
		{Path: "target.running[].http", Shape: form.Address, About: "host:port of its administration, for the kinds that have one"},
		command("start", "starts it after kill or stop, and does no harm where it runs"),
		command("kill", "ends it at once, as SIGKILL does"),
		command("stop", "ends it in order, as SIGTERM does"),
		command("pause", "lets it stand still, as SIGSTOP does"),
		command("resume", "lets it go on, as SIGCONT does"),
		{Path: "target.address", Shape: form.Address, About: "nsq only: TCP host:port of one nsqd that runs already; it gets no faults, not even the default ones (see running for faults)"},
		{Path: "target.http", Shape: form.Address, About: "nsq only: HTTP host:port of the nsqd at address"},
		{Path: "target.disk", Shape: form.Choice, Choices: []string{"honest", target.DiskSlow, target.DiskLying}, Default: "honest", About: "not in process; slow takes 20 ms and more for each sync, as a disk that turns: power losses find more that is not synced; lying acknowledges syncs it did not do: with power losses it must lose messages"},
		{Path: "target.plant", Shape: form.Slug, About: "pestle only: bug that the program must have been built with; see pestle selftest"},
		{Path: "target.knobs", Shape: form.Map, About: "pestle: sizes in the broker, drawn for each seed; they change when things happen, never what is promised"},
		{Path: "target.knobs.file_size", To: "knobs.file_size", Shape: form.Sizes, Lo: minFileSize, Hi: maxFileSize, Default: "16MiB", About: "of a journal file"},
		{Path: "target.knobs.cache", To: "knobs.cache", Shape: form.Sizes, Lo: 1, Hi: maxCache, Default: "16MiB", About: "of bodies in memory; others are read back from the journal"},
		{Path: "target.knobs.log", To: "knobs.log", Shape: form.Sizes, Lo: minLog, Hi: maxLog, About: "of entries in memory, of each group, for brokers that lag; one that lags further gets a snapshot; 8MiB unless said otherwise"},
	})
}

// command returns the key for a command that controls an external broker, such as kill.
func command(name, does string) form.Key {
	return form.Key{Path: "target.running[]." + name, Shape: form.Command, Lo: 1, Hi: maxFlags, About: "program and arguments, for no shell, that " + does}
}

// mergeSetting adds a setting's key to list. Settings of different systems that have the
// same name share one key.
func mergeSetting(list []form.Key, one form.Key) []form.Key {
	for i, k := range list {
		if k.Path == one.Path {
			list[i].Choices = distinct(append(slices.Clone(k.Choices), one.Choices...))
			list[i].Lo, list[i].Hi = min(k.Lo, one.Lo), max(k.Hi, one.Hi)
			list[i].About += "; " + one.About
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
		{Path: "network", Shape: form.Map, About: "sim only: what the network is like without any fault, drawn for each seed"},
		{Path: "network.latency", To: "network.latency", Fine: true, Shape: form.Durations, Lo: 0, Hi: maxLatency, Default: "100us", About: "that each packet takes, one way"},
		{Path: "network.spread", To: "network.spread", Fine: true, Shape: form.Durations, Lo: 0, Hi: maxLatency, Default: "200us", About: "that a packet takes more, on average; most take less and a few much more"},
		{Path: "network.asymmetry", To: "network.asymmetry", Shape: form.Percents, Lo: 0, Hi: 1000, Default: "0%", About: "chance of each link, each way, to be slower for the whole run"},
		{Path: "network.slower_by", To: "network.slower_by", Fine: true, Shape: form.Durations, Lo: 0, Hi: maxLatency, Default: "0s", About: "at most by so much"},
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
		{Path: "workload", Shape: form.Map, About: "what the clients do"},
		{Path: "workload.topic", Shape: form.Name, Default: "orders", About: "topic all messages go to"},
		{Path: "workload.delivery", Shape: form.Choice, Choices: []string{"at-least-once", "at-most-once"}, Default: "at-least-once", About: "at-most-once never sends a message twice, and consumers of a log finish each before they have it"},
		{Path: "workload.consume", Shape: form.Choice, Choices: []string{"always", "after-chaos"}, Default: "always", About: "after-chaos makes the channel and starts its consumers with the drain: nothing is in flight while faults are active"},
		{Path: "workload.client", Shape: form.Choice, Choices: clients(), Default: ownClient, About: "what speaks to the target: Pestle's own client, which misses nothing and is back at once, or, not in sim, go-nsq with its default settings, as most installations have it, or http: producers publish over HTTP"},
		{Path: "workload.producers", Shape: form.Map, About: "producer processes"},
		{Path: "workload.producers.count", Shape: form.Number, Lo: 1, Hi: maxProducers, Default: "1", About: "number of processes"},
		{Path: "workload.producers.rate", To: "producer.interval", Shape: form.Rates, Lo: 1, Hi: maxRate, Default: "50/s", About: "messages per second of each one, whether or not earlier ones were acked; a range is drawn for each"},
		{Path: "workload.producers.pending", To: "producer.pending", Shape: form.Numbers, Lo: 1, Hi: maxPending, Default: "1", About: "messages of each one whose outcome is open at most; 1 keeps strict order; a range is drawn for each"},
		{Path: "workload.payload", To: "producer.min_size..max_size", Shape: form.Sizes, Lo: 1, Hi: maxPayload, Default: "100..1099", About: "bytes of a message without its envelope, drawn for each"},
		{Path: "workload.send", Shape: form.Map, About: "how one message is sent"},
		{Path: "workload.send.timeout", To: "workload.timeout", Shape: form.Duration, Lo: minTimeout, Hi: maxTimeout, Default: "1s", About: "without an answer for so long a send is unknown"},
		{Path: "workload.send.tries", To: "workload.tries", Shape: form.Number, Lo: 1, Hi: maxTries, About: "sends of one message at most: 4 unless said otherwise, always 1 with at-most-once"},
		{Path: "workload.send.backoff", To: "workload.backoff", Shape: form.Duration, Lo: minBackoff, Hi: maxBackoff, Default: "50ms", About: "wait before the second send; doubles with each further one"},
		{Path: "workload.defer", Shape: form.Map, About: "deferred publishes: messages that the target has to hold back for a while"},
		{Path: "workload.defer.share", To: "producer.defer_permille", Shape: form.Percents, Lo: 0, Hi: 1000, Required: true, About: "share of the messages; a range is drawn for each producer"},
		{Path: "workload.defer.by", To: "producer.defer_min..defer_max", Shape: form.Durations, Lo: millisecond, Hi: maxDefer, Required: true, About: "how long, in whole milliseconds; a range is drawn for each message"},
		{Path: "workload.channels", Shape: form.List, Lo: 1, Hi: maxChannels, About: "channels of the topic; every one gets every message; one with a single consumer and one that two share unless said otherwise"},
		{Path: "workload.channels[].name", Shape: form.Name, Required: true, About: "name of the channel"},
		{Path: "workload.channels[].consumers", Shape: form.Number, Lo: 1, Hi: maxConsumers, Default: "1", About: "consumer processes that share it; with one, order is judged"},
		{Path: "workload.channels[].in_flight", To: "consumer.in_flight", Shape: form.Numbers, Lo: 1, Hi: maxInFlight, Default: "1", About: "messages each consumer holds unfinished at most (RDY); a range is drawn for each"},
		{Path: "workload.channels[].work", To: "consumer.work_max", Shape: form.Durations, Lo: 0, Hi: maxWork, Default: "0s", About: "longest time that a consumer takes for a message, drawn for each; a range is drawn for each consumer"},
		{Path: "workload.channels[].requeue", To: "consumer.requeue_permille", Shape: form.Percents, Lo: 0, Hi: maxRequeuePermille, Default: "0%", About: "share of first deliveries that the consumer gives back; a range is drawn for each"},
		{Path: "workload.channels[].requeue_delay", To: "consumer.requeue_delay", Shape: form.Durations, Lo: 0, Hi: maxRequeueDelay, Default: "0s", About: "how long the system has to hold a message given back; a range is drawn for each consumer"},
		{Path: "workload.channels[].forget", To: "consumer.forget_permille", Shape: form.Percents, Lo: 0, Hi: maxRequeuePermille, Default: "0%", About: "share of first deliveries that a consumer never answers, so that the lease has to bring them back; one at a time, and none with one message in flight; a range is drawn for each consumer"},
		{Path: "workload.msg_timeout", To: "workload.msg_timeout", Shape: form.Durations, Lo: minMsgTimeout, Hi: maxMsgTimeout, Default: "5s", About: "lease of a delivery; without finish or requeue for so long it is delivered again; a range is drawn for each seed"},
	}
}

func phaseKeys() []form.Key {
	return []form.Key{
		{Path: "phases", Shape: form.Map, About: "timetable of the run"},
		{Path: "phases.warm_up", Shape: form.Map, About: "before the first fault"},
		{Path: "phases.warm_up.acks", To: "phases.warm_up_acks", Shape: form.Number, Lo: 0, Hi: maxWarmUpAcks, Default: "100", About: "acked messages needed before chaos begins"},
		{Path: "phases.warm_up.within", To: "phases.warm_up_within", Shape: form.Duration, Lo: minWarmUp, Hi: maxWarmUp, Default: "1m", About: "time for it; else the run is inconclusive"},
		{Path: "phases.chaos", To: "phases.chaos", Shape: form.Duration, Lo: minChaos, Hi: maxChaos, Default: "1m", About: "length of the part with faults"},
		{Path: "phases.quiet", Shape: form.Map, About: "windows without faults inside chaos, where progress is judged"},
		{Path: "phases.quiet.every", Shape: form.Duration, Lo: minQuiet, Hi: maxChaos, Default: "18s", About: "from the start of chaos to the first window, and from one start to the next"},
		{Path: "phases.quiet.for", Shape: form.Duration, Lo: minQuiet, Hi: maxChaos, Default: "12s", About: "length of a window; one that chaos would cut off is left out"},
		{Path: "phases.recovery", To: "phases.recovery", Shape: form.Duration, Lo: minRecovery, Hi: maxRecovery, About: "in a quiet window, a send must be acked and a message consumed within it; 8s, or two thirds of a short window, unless said otherwise"},
		{Path: "phases.drain", To: "phases.drain_within", Shape: form.Duration, Lo: minDrain, Hi: maxDrain, Default: "1m", About: "time for the backlog to reach zero after all faults are healed"},
	}
}

func featureKeys() []form.Key {
	all := []form.Key{{Path: "features", Shape: form.Map, About: "what clients do in some seeds: the chance of each; 0% unless said otherwise"}}
	for _, f := range features() {
		all = append(all, form.Key{Path: "features." + f.name, Shape: form.Percent, Lo: 0, Hi: 1000, About: f.about})
	}
	return append(all, []form.Key{
		{Path: "few", Shape: form.Map, About: "how much of what has a chance a seed has at most: a few things at a time find more than all at once"},
		{Path: "few.features", Shape: form.Numbers, Lo: 0, Hi: maxFaultLines, About: "of the features; all that the seed draws unless said otherwise"},
		{Path: "few.faults", Shape: form.Numbers, Lo: 0, Hi: maxFaultLines, About: "of the fault lines with a chance below 100%; likewise"},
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
		{Path: "faults", Shape: form.List, Hi: maxFaultLines, About: "the fault mix; lines do not influence one another's draws; without this key, pauses and kills of brokers and kills of consumers; [] for no faults"},
		{Path: "faults[].name", Shape: form.Slug, About: "name that another line's after.fault can use"},
		{Path: "faults[].kind", Shape: form.Choice, Choices: kinds, Required: true, About: "kind of failure"},
		{Path: "faults[].target", Shape: form.Text, Hi: 2 * maxName, Required: true, About: "broker, producer, consumer, consumer-<channel>: one of them, drawn each time; or the name of one process; of a cluster also leader, follower, follower-<n>, metadata-leader, metadata-follower: who that is when the fault begins; followers, majority, brokers: so many at once"},
		{Path: "faults[].chance", Shape: form.Percent, Lo: 0, Hi: 1000, Default: "100%", About: "chance of the line to be in a seed's plan at all; below 100% its faults are also left out where they find no place"},
		{Path: "faults[].times", Shape: form.Numbers, Lo: 1, Hi: maxTimes, Default: "1", About: "how often"},
		{Path: "faults[].for", Shape: form.Durations, Lo: 0, Hi: most, About: "how long; what that means, and its bounds, stand with the kind"},
	}
	all = append(all, faultParameterKeys()...)
	return append(all, []form.Key{
		{Path: "faults[].when", Shape: form.Choice, Choices: []string{"last"}, About: "last: after all that have a time, and the chaos is longer by it; for what lasts so long that it would find no place, and few.faults does not count it"},
		{Path: "faults[].shape", Shape: form.Choice, Choices: shapes, About: "of a partition"},
		{Path: "faults[].peer", Shape: form.Text, Hi: 2 * maxName, About: "other end of the link, written like target"},
		{Path: "faults[].after", Shape: form.Map, About: "wait for something instead of a drawn time; exactly one of acks, attempts, fault and point"},
		{Path: "faults[].after.acks", Shape: form.Numbers, Lo: 1, Hi: maxAfterCount, About: "that many acks since the start of chaos"},
		{Path: "faults[].after.attempts", Shape: form.Numbers, Lo: 1, Hi: maxAfterCount, About: "that many attempts since the start of chaos"},
		{Path: "faults[].after.fault", Shape: form.Slug, About: "the line of that name took effect: the first time of this line after the first time of that one, and so on"},
		{Path: "faults[].after.point", Shape: form.Choice, Choices: append(points, anyPoint), About: "the broker passed that point of its code; any: one is drawn for each time; in other worlds than sim a drawn time instead"},
		{Path: "faults[].after.count", Shape: form.Numbers, Lo: 1, Hi: maxAfterCount, Default: "1", About: "so many times since the start of chaos; for point only"},
		{Path: "faults[].after.process", Shape: form.Text, Hi: maxName, About: "who passed it: the name of a broker, or any, which counts all of them together; for point only; unless said otherwise the target where that is a named or drawn broker, else any"},
		{Path: "faults[].after.delay", Shape: form.Durations, Lo: 0, Hi: maxTimeout, Default: "0s", About: "and then so long"},
	}...)
}

// faultParameterKeys returns a key for each numeric fault parameter, with the widest bounds
// that any fault kind accepts.
func faultParameterKeys() []form.Key {
	var all []form.Key
	for _, name := range faults.Numbers() {
		k := form.Key{Path: "faults[]." + name, About: "see the kinds that take it: "}
		for _, s := range faults.Kinds() {
			p, takes := s.Param(name)
			switch {
			case !takes:
				continue
			case k.Shape == form.Map: // still the zero value: this is the first kind with the parameter
				k.Shape, k.Lo, k.Hi = shapeOf(p), p.Min, p.Max
			default:
				k.Lo, k.Hi = min(k.Lo, p.Min), max(k.Hi, p.Max)
				k.About += ", "
			}
			k.About += string(s.Kind)
		}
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
		{Path: "properties", Shape: form.Choices, Lo: 1, Choices: propertySlugs(), About: "properties that decide the run's status; the first seven unless said otherwise, without message-ordering where each channel has several consumers, and without consumer-progress where every message is deferred"},
		{Path: "claims", Shape: form.Choices, Choices: checker.ClaimNames(), About: "things the run must have met at least once, or it is inconclusive; none unless said otherwise"},
	}
}
