package scenarios

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pestle/internal/form"
	"pestle/systems/target"
)

// smallest is a scenario with nothing but the keys that have no default.
const smallest = `name: small
workload:
  channels: [{name: all}]
phases: {chaos: 40s, quiet: {every: 15s, for: 5s}}
`

// with returns the smallest scenario with its n-th line replaced.
func with(n int, line string) string {
	lines := strings.Split(smallest, "\n")
	lines[n-1] = line
	return strings.Join(lines, "\n")
}

func TestMistakesInAFile(t *testing.T) {
	const top = "name, about, baseline, general, worlds, target, network, workload, compose, application, standard, files, phases, features, process, few, groups, faults, omits, restore, avoidable, avoid, episodes, unsupported, mix, properties, claims"
	for _, c := range []struct{ name, source, want string }{
		// Unknown, duplicate and missing keys.
		{"key", smallest + "fault: []\n", `5:1: unknown key "fault" in the scenario; did you mean "faults"? allowed: ` + top},
		{"key far from any", smallest + "zzzzzzzz: 1\n", `5:1: unknown key "zzzzzzzz" in the scenario; allowed: ` + top},
		{"key further in", with(2, "workload:\n  send: {timout: 2s}"), `3:10: unknown key "timout" in workload.send; did you mean "timeout"? allowed: timeout, tries, backoff`},
		{"key in a list", with(3, "  channels: [{name: all, inflight: 3}]"), `3:26: unknown key "inflight" in workload.channels.0; did you mean "in_flight"? allowed: name, consumers, in_flight, work, requeue, requeue_delay, forget`},
		{"key twice", smallest + "name: other\n", `5:1: key "name" appears twice in the scenario, first at s.yaml:1:1`},
		{"key missing", with(1, ""), `2:1: key "name" is missing in the scenario; write 1 to 64 characters from a-z, 0-9 and '-', beginning with a letter`},
		{"key missing in a list", smallest + "faults:\n  - {target: broker, for: 1s}\n", `6:6: key "kind" is missing in faults.0; write one of ` + strings.Join(keyChoices("faults[].kind"), ", ")},
		{"key without value", smallest + "about:\n", `5:1: key "about" has no value; write one, or leave the key out to get its default`},
		{"key that is no word", smallest + "[a]: x\n", `5:1: a key must be a word, not a list or a mapping`},

		// Values of the wrong type.
		{"list for a mapping", with(4, "phases: [40s]"), `4:9: phases is a list; write a mapping of keys`},
		{"mapping for a list", smallest + "faults: {kind: kill}\n", `5:10: faults is a mapping; write a list of mappings, or hazards, or standard, or files`},
		{"text in a list of mappings", smallest + "faults: [kill]\n", `5:10: faults.0 is "kill"; write a mapping of keys`},
		{"list for a text", with(1, "name: [a]"), `1:7: name is a list; write 1 to 64 characters from a-z, 0-9 and '-', beginning with a letter`},
		{"number for a text", with(1, "name: 12"), `1:7: name is 12, which YAML reads as a number or boolean; write it in quotes`},
		{"text for a number", with(2, "workload:\n  producers: {count: '3'}"), `3:22: workload.producers.count is a string; write the number without quotes`},
		{"fraction for a number", with(2, "workload:\n  producers: {count: 1.5}"), `3:22: workload.producers.count is "1.5"; write a whole number, 1..64`},
		{"negative number", with(2, "workload:\n  producers: {count: -1}"), `3:22: workload.producers.count is "-1"; write a whole number, 1..64`},
		{"text for a list", smallest + "worlds: process\n", `5:9: worlds is "process"; write a list of sim, process, docker, vm`},

		// Missing and invalid units.
		{"duration without unit", with(4, "phases: {chaos: 40}"), `4:17: phases.chaos is "40"; write a duration in us, ms, s, m or h such as 300ms, 1.5s or 1m30s, 1s..24h`},
		{"duration with another unit", with(4, "phases: {chaos: 40sec}"), `4:17: phases.chaos is "40sec"; write a duration in us, ms, s, m or h such as 300ms, 1.5s or 1m30s, 1s..24h`},
		{"range for a single duration", with(4, "phases: {chaos: 40s..50s}"), `4:17: phases.chaos is "40s..50s"; write a duration in us, ms, s, m or h such as 300ms, 1.5s or 1m30s, 1s..24h`},
		{"range with one unit", smallest + "faults:\n  - {kind: kill, target: broker, for: 100..200ms}\n", `6:39: faults.0.for is "100..200ms"; write a duration in us, ms, s, m or h such as 300ms, 1.5s or 1m30s, or a range such as 300ms..2s, 0s..10m`},
		{"rate without unit", with(2, "workload:\n  producers: {rate: 80}"), `3:21: workload.producers.rate is "80"; write a whole number of messages per second such as 80/s or a range such as 20/s..80/s, 1/s..10000/s`},
		{"share without percent", with(3, "  channels: [{name: all, requeue: 1}]"), `3:35: workload.channels.0.requeue is "1"; write a percentage such as 1% or 0.5% or a range such as 0.5%..20%, 0%..50%`},
		{"share finer than permille", with(3, "  channels: [{name: all, requeue: 0.25%}]"), `3:35: workload.channels.0.requeue is "0.25%"; write a percentage such as 1% or 0.5% or a range such as 0.5%..20%, 0%..50%`},

		{"bytes with another unit", with(2, "workload:\n  payload: 1KB"), `3:12: workload.payload is "1KB"; write a number of bytes such as 100 or 64KiB or a range such as 100..1099, 1..900000`},
		{"drift without unit", smallest + "faults:\n  - {kind: clock-drift, target: broker, for: 1s, drift: 200}\n", `6:57: faults.0.drift is "200"; write parts per million such as 200ppm or a range such as -200ppm..200ppm, -100000ppm..100000ppm`},
		{"offset without unit", smallest + "faults:\n  - {kind: clock-jump, target: broker, for: 1s, offset: -2}\n", `6:57: faults.0.offset is "-2"; write a duration in us, ms, s, m or h such as 300ms or -1.5s, or a range such as -2s..2s, -24h..24h`},
		{"range for a chance", smallest + "faults:\n  - {kind: kill, target: broker, for: 1s, chance: 10%..20%}\n", `6:51: faults.0.chance is "10%..20%"; write a percentage such as 1% or 0.5%, 0%..100%`},

		// Values that are out of range.
		{"number too large", with(2, "workload:\n  producers: {count: 65}"), `3:22: workload.producers.count is 65; allowed: 1..64`},
		{"duration too short", with(2, "workload:\n  msg_timeout: 999ms"), `3:16: workload.msg_timeout is 999ms; allowed: 1s..15m`},
		{"duration too long to count", with(4, "phases: {chaos: 999999999999999h}"), `4:17: phases.chaos is "999999999999999h"; write a duration in us, ms, s, m or h such as 300ms, 1.5s or 1m30s, 1s..24h`},
		{"one end out of range", with(2, "workload:\n  payload: 0..100"), `3:12: workload.payload is 0..100; allowed: 1..900000`},
		{"range upside down", with(2, "workload:\n  payload: 100..1"), `3:12: workload.payload is 100..1, a range that ends before it begins`},
		{"list too short", with(3, "  channels: []"), `3:13: workload.channels has 0 items; allowed: 1..16`},
		{"empty choice", smallest + "properties: []\n", `5:13: properties has 0 items; allowed: 1..47`},

		// Invalid names and choices.
		{"choice", smallest + "target: {kind: pestel}\n", `5:16: target.kind is "pestel"; did you mean "pestle"? allowed: ` + strings.Join(keyChoices("target.kind"), ", ")},
		{"choice in a list", smallest + "claims: [unknown-later-sen]\n", `5:10: claims: unknown "unknown-later-sen"; did you mean "unknown-later-seen"? allowed: ` + strings.Join(keyChoices("claims"), ", ")},
		{"choice twice", smallest + "worlds: [process, process]\n", `5:19: worlds: "process" is listed twice`},
		{"property twice", smallest + "properties: [no-data-loss, no-data-loss]\n", `5:28: properties: "no-data-loss" is listed twice`},
		{"scenario name", with(1, "name: First Light"), `1:7: name is "First Light"; write 1 to 64 characters from a-z, 0-9 and '-', beginning with a letter`},
		{"topic", with(2, "workload:\n  topic: a/b"), `3:10: workload.topic is "a/b"; write 1 to 64 letters, digits, '.', '_' and '-'`},
		{"flag", smallest + "target: {kind: nsq, flags: [sync-every=1]}\n", `5:29: target.flags is "sync-every=1"; write a list of flags such as --sync-every=1`},
		{"address", smallest + "target: {running: [{address: localhost}]}\n", `5:30: target.running.0.address is "localhost"; write host:port`},
		{"command", smallest + "target: {running: [{address: \"a:1\", kill: docker kill a}]}\n", `5:43: target.running.0.kill is "docker kill a"; write a list with a program and its arguments such as [docker, kill, kafka-1]`},

		// YAML syntax errors.
		{"empty file", "", `1:1: the input is empty, or has only comments`},
		{"comment only", "# nothing\n", `1:1: the input is empty, or has only comments`},
		{"no mapping", "- a\n", `1:1: a scenario is a mapping of keys such as ` + strings.Join(keys().Children(""), ", ")},
		{"syntax", "name: [a\n", `1:7: invalid YAML: the input ends before this list or mapping is closed`},
		{"two documents", smallest + "---\nname: other\n", `6:1: a second YAML document starts here; a file holds one, so remove the --- before it or split the file`},
		{"too deep", "a: " + strings.Repeat("[", 20) + strings.Repeat("]", 20), `1:20: lists and mappings are nested more than 16 levels deep`},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, err := Parse("s.yaml", []byte(c.source), nil)
			expectError(t, err, "s.yaml:"+c.want)
		})
	}
}

func TestContradictionsInAFile(t *testing.T) {
	fault := func(lines ...string) string {
		return smallest + "faults:\n  - " + strings.Join(lines, "\n  - ") + "\n"
	}
	running := func(kind, more string) string {
		return smallest + "target: {kind: " + kind + ", running: [{address: \"a:1\", http: \"a:2\"}], " + more + "}\n"
	}
	const freeze = "{name: freeze, kind: pause, target: broker, for: 1s}"
	for _, c := range []struct{ name, source, want string }{
		{"durability of nsqd", smallest + "target: {kind: nsq, durability: fsync}\n", `5:33: target.durability does not apply to nsq; use target.settings or target.flags`},
		{"flags of a running nsqd", running("nsq", "flags: [-x]"), `5:70: target.flags applies only to brokers that Pestle starts, not to those in target.running`},
		{"running and durable", running("pestle", "durability: fsync"), `5:78: target.durability applies only to brokers that Pestle starts, not to those in target.running`},
		{"what a running broker was told", smallest + "target: {kind: redis, running: [{address: \"a:1\"}], settings: {appendonly: \"no\"}}\n", `5:75: target.settings.appendonly applies only to brokers that Pestle starts; configure those in target.running yourself`},
		{"too many running", smallest + "target: {kind: activemq, running: [{address: \"a:1\"}, {address: \"b:1\"}]}\n", `5:35: target.running lists 2 brokers, but Pestle supports only 1 for activemq`},
		{"other nodes than run", running("nsq", "nodes: 3"), `5:70: target.nodes is 3, but target.running lists 1; remove target.nodes`},
		{"running without administration", smallest + "target: {kind: nsq, running: [{address: \"a:1\"}]}\n", `5:32: target.running.0.http is missing; set it to the host:port of this nsq broker's HTTP API`},
		{"running in containers", running("nsq", "") + "worlds: [docker]\n", `5:30: target.running is not supported by one of the environments that the key "worlds" lists: --world docker cannot connect to an existing cluster`},
		{"pause without commands", fault(freeze) + "target: {kind: redis, running: [{address: \"a:1\"}]}\n", `6:26: faults.0.kind is not supported: a pause fault requires target.running.0.pause and target.running.0.resume; write each command as a list of the program and its arguments`},
		{"wipe what runs", fault("{kind: wipe, target: leader, for: 1s}") + "properties: [no-data-corruption]\ntarget: {kind: kafka, running: [{address: \"a:1\"}, {address: \"b:1\"}, {address: \"c:1\"}]}\n", `6:12: faults.0.kind is not supported: Pestle cannot inject this wipe fault into the brokers of target.running; remove target.running`},
		{"majority of what runs", fault("{kind: partition, shape: majority, target: leader, for: 1s}") + "target: {kind: kafka, running: [{address: \"a:1\"}, {address: \"b:1\"}, {address: \"c:1\"}]}\n", `6:12: faults.0.kind is not supported: this partition fault affects traffic between brokers, and with target.running that traffic does not pass through Pestle's proxy; remove target.running`},

		{"channel twice", with(3, "  channels: [{name: a}, {name: a}]"), `3:32: workload.channels.1.name is a, which is the name of an earlier channel`},
		{"channels after chaos", strings.Replace(with(2, "workload:\n  consume: after-chaos"), "{name: all}", "{name: a}, {name: b}", 1), `4:13: workload.channels has 2 channels, but workload.consume: after-chaos allows only one, because only the first channel that is created gets the topic's backlog`},
		{"retries at most once", with(2, "workload:\n  delivery: at-most-once\n  send: {tries: 2}"), `4:17: workload.send.tries is 2, but at-most-once never sends a message twice; remove this key`},
		{"warm-up out of reach", with(4, "phases: {warm_up: {acks: 501, within: 10s}, chaos: 40s, quiet: {every: 15s, for: 5s}}"), `4:26: phases.warm_up.acks is 501, but the producers (1 at 50/s) send only 500 messages in 10s`},
		{"drain shorter than the tries", with(4, "phases: {drain: 4s, chaos: 40s, quiet: {every: 15s, for: 5s}}"), `4:17: phases.drain is 4s, but a producer may need 4350ms to complete its pending sends (see tries, timeout and backoff in workload.send)`},

		{"drain shorter than what waits", strings.Replace(smallest, "phases: {", "  defer: {share: 1%, by: 1s..6s}\n  send: {tries: 1}\nphases: {drain: 6999ms, ", 1) + "faults: []\n", `6:17: phases.drain is 6999ms, but the last messages may need 7s to be sent and to wait for their deferral, requeue_delay or msg_timeout; make it longer`},
		{"drain shorter than a forgotten message waits", strings.Replace(smallest, "[{name: all}]\nphases: {", "[{name: all, in_flight: 2, forget: 1%, requeue: 1%, requeue_delay: 2s}]\n  msg_timeout: 1s..9s\n  defer: {share: 0%..1%, by: 1s..6s}\n  send: {tries: 1}\nphases: {drain: 15999ms, ", 1) + "faults: []\n", `7:17: phases.drain is 15999ms, but the last messages may need 16s to be sent and to wait for their deferral, requeue_delay or msg_timeout; make it longer`},
		{"deferral in microseconds", with(2, "workload:\n  defer: {share: 1%, by: 1ms..1500us}"), `3:26: workload.defer.by must be in whole milliseconds, which is the unit that NSQ uses`},
		{"forgetting with one in flight", with(3, "  channels: [{name: all, forget: 1%}]"), `3:34: workload.channels.0.forget is up to 1%, but with in_flight: 1 a message that the consumer ignores would block all others; set in_flight to 2 or more`},
		{"nothing is held back", smallest + "properties: [not-early]\n", `5:13: properties include the not-early property, but no message is delayed: set workload.defer, or a channel's requeue and requeue_delay keys`},
		{"consumers too slow", with(3, "  channels: [{name: all, work: 300ms}]"), `3:32: workload.channels.0.work is 300ms, so the consumers can finish only about 666 messages by the end of the drain phase, but about 2000 are sent; lower workload.producers.rate, or allow more consumers or in_flight`},
		{"progress where all wait", with(2, "workload:\n  defer: {share: 100%, by: 1s}") + "properties: [consumer-progress]\n", `6:13: properties include consumer-progress, which cannot be checked: with workload.defer.share: 100% no message waits for a consumer in a quiet window (a period without faults); remove that property`},
		{"go-nsq that forgets", with(3, "  client: go-nsq\n  channels: [{name: all, in_flight: 2, forget: 1%}]"), `4:48: workload.channels.0.forget cannot be used with workload.client go-nsq: go-nsq responds to every delivery`},
		{"go-nsq with features", with(3, "  client: go-nsq\n  channels: [{name: all}]") + "features: {work: 50%}\n", `6:12: features cannot be used with workload.client: go-nsq, whose behaviour Pestle cannot change`},
		{"go-nsq in sim", with(3, "  client: go-nsq\n  channels: [{name: all}]") + "worlds: [process, sim]\n", `3:11: workload.client is not supported by one of the environments that the key "worlds" lists: the sim world has no real sockets, which go-nsq needs`},
		{"quiet without end", with(4, "phases: {chaos: 40s, quiet: {every: 5s, for: 5s}}"), `4:46: phases.quiet.for is 5s, but a quiet window (a period without faults) begins every 5s; make it shorter`},
		{"recovery longer than quiet", with(4, "phases: {chaos: 40s, quiet: {every: 15s, for: 5s}, recovery: 5s}"), `4:62: phases.recovery is 5s, but a quiet window lasts only 5s, so progress could not be checked in it`},
		{"no quiet window", with(4, "phases: {chaos: 19s, quiet: {every: 15s, for: 5s}}") + "faults: []\n", `4:17: phases.chaos is 19s and ends before the end of the first quiet window (15s to 20s), where the progress properties are checked; make it longer, make phases.quiet.every shorter or leave those properties out`},

		{"progress without consumers", with(2, "workload:\n  consume: after-chaos") + "properties: [consumer-progress]\n", `6:13: properties include consumer-progress, which cannot be checked: with workload.consume: after-chaos nothing is consumed in a quiet window (a period without faults); list only the other properties`},
		{"claim without consumers", with(2, "workload:\n  consume: after-chaos") + "properties: [no-data-loss]\nclaims: [consumer-resumed-after-kill]\n", `7:9: claims include consumer-resumed-after-kill, which cannot occur: with workload.consume: after-chaos no consumer runs while faults are active`},
		{"claim of retries at most once", with(2, "workload:\n  delivery: at-most-once") + "claims: [retried-failed-send]\n", `6:9: claims include retried-failed-send, which cannot occur: with at-most-once nothing is sent twice`},

		{"too many", fault("{kind: kill, target: broker, times: 500, for: 1s}", "{kind: stop, target: broker, times: 1..501, for: 1s}"), `6:3: faults produce up to 1001 faults in total; a plan can have at most 1000`},
		{"length of a kind", fault("{kind: pause, target: broker, for: 5ms..20ms}"), `6:40: faults.0.for is 5ms..20ms; allowed for a pause fault: 10ms..10m`},
		{"target", fault("{kind: kill, target: brokr, for: 1s}"), `6:26: faults.0.target is "brokr"; did you mean "broker"? allowed: broker, producer, consumer, consumer-all, broker-1, producer-1, consumer-all-1`},
		{"target that is not there", fault("{kind: kill, target: producer-2, for: 1s}"), `6:26: faults.0.target is "producer-2"; did you mean "producer-1"? allowed: broker, producer, consumer, consumer-all, broker-1, producer-1, consumer-all-1`},
		{"target that does not run", with(2, "workload:\n  consume: after-chaos") + "properties: [no-data-loss]\nfaults: [{kind: kill, target: consumer-all-1, for: 1s}]\n", `7:31: faults.0.target is consumer-all-1, but with workload.consume: after-chaos no consumer runs while faults are active`},
		{"medium of one copy", fault("{kind: bit-rot, target: broker, for: 1s, count: 1}"), `6:12: faults.0.kind is bit-rot, and a single broker has the only copy of each message, so it cannot recover data that its disk loses; set properties: [no-data-corruption], which a broker satisfies by refusing damaged data, or remove this fault`},
		{"no length", fault("{kind: kill, target: broker}"), `6:6: faults.0.for is missing; set it to the time between the process's exit and its restart; allowed for a kill fault: 0s..10m`},
		{"length of what is over at once", fault("{kind: reset, target: broker, for: 1s}"), `6:40: faults.0.for does not apply to a reset fault, which has no duration`},
		{"parameter of another kind", fault("{kind: kill, target: broker, for: 1s, factor: 3}"), `6:51: faults.0.factor does not apply to a kill fault`},
		{"parameter missing", fault("{kind: disk-slow, target: broker, for: 1s}"), `6:6: faults.0.factor is missing; set it to the factor by which disk operations are slower; allowed for a disk-slow fault: 2..10000`},
		{"parameter out of its kind's bounds", fault("{kind: latency, target: broker, for: 1s, delay: 0ms..1s}"), `6:53: faults.0.delay is 0s..1s; allowed for a latency fault: 1us..1m`},
		{"peer of another kind", fault("{kind: kill, target: broker, for: 1s, peer: producer}"), `6:49: faults.0.peer does not apply to a kill fault`},
		{"peer missing", fault("{kind: cut, target: broker, for: 1s}"), `6:6: faults.0.peer is required for a cut fault; set it to the process at the other end of the link`},
		{"peer that is not there", fault("{kind: cut, target: broker, for: 1s, peer: producr}"), `6:48: faults.0.peer is "producr"; did you mean "producer"? allowed: broker, producer, consumer, consumer-all, broker-1, producer-1, consumer-all-1`},
		{"peer that is the target", fault("{kind: cut, target: broker, for: 1s, peer: broker-1}"), `6:48: faults.0.peer is broker-1, which is also the target; name another process`},
		{"shape missing", fault("{kind: partition, target: broker, for: 1s}"), `6:6: faults.0.shape is required for a partition fault; set it to the way in which the processes are split`},
		{"role of another kind", fault("{kind: power-loss, target: producer, for: 1s}"), `6:32: faults.0.target is producer, but a power-loss fault does not apply to a producer`},
		{"point", fault("{kind: kill, target: broker, for: 1s, after: {point: jurnal-sync}}"), `6:58: faults.0.after.point is "jurnal-sync"; did you mean "journal-sync"? allowed: ` + strings.Join(keyChoices("faults[].after.point"), ", ") + `, or a file operation and a pattern, such as "rename *.log"`},
		{"count without point", fault("{kind: kill, target: broker, for: 1s, after: {acks: 5, count: 2}}"), `6:67: faults.0.after.count applies only to after.point; write the number as the value of acks or attempts`},
		{"line name twice", fault(freeze, freeze), `7:12: faults.1.name is freeze, which is already the name of faults.0`},
		{"two triggers", fault("{kind: kill, target: broker, for: 1s, after: {acks: 1, attempts: 1}}"), `6:51: faults.0.after has 2 of the keys acks, attempts, fault and point; write exactly one`},
		{"no trigger", fault("{kind: kill, target: broker, for: 1s, after: {delay: 1s}}"), `6:51: faults.0.after has 0 of the keys acks, attempts, fault and point; write exactly one`},
		{"acks out of reach", fault("{kind: kill, target: broker, for: 1s, after: {acks: 10..2001}}"), `6:57: faults.0.after.acks is up to 2001, but a chaos phase of 40s has at most 2000 acks`},
		{"attempts out of reach", fault("{kind: kill, target: broker, for: 1s, after: {attempts: 8001}}"), `6:61: faults.0.after.attempts is up to 8001, but a chaos phase of 40s has at most 8000 attempts`},
		{"trigger unknown", fault(freeze, "{kind: kill, target: producer, for: 1s, after: {fault: freez}}"), `7:60: faults.1.after.fault is "freez", but no entry of faults has that name; did you mean "freeze"?`},
		{"trigger itself", fault("{name: a, kind: kill, target: producer, for: 1s, after: {fault: a}}"), `6:69: faults.0.after.fault refers to its own fault, which cannot trigger itself; name another entry of faults`},
		{"trigger chain", fault(freeze, "{name: a, kind: kill, target: producer, for: 1s, after: {fault: freeze}}", "{kind: kill, target: consumer, for: 1s, after: {fault: a}}"), `8:60: faults.2.after.fault is a, which itself waits for freeze; triggers cannot be chained, so make this fault wait for the same fault with a longer delay`},
		{"trigger too rare", fault(freeze, "{kind: kill, target: producer, times: 1..2, for: 1s, after: {fault: freeze}}"), `7:43: faults.1.times is up to 2, but each of these faults needs its own trigger from the fault named freeze, whose "times" key can be as low as 1`},
		{"trigger on the same target", fault(freeze, "{kind: kill, target: broker-1, for: 1s, after: {fault: freeze}}"), `7:26: faults.1.target is broker-1, but the fault freeze occupies that process for up to 2s, and a kill fault cannot overlap a pause fault; choose another target, or wait longer with after.delay`},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, err := Parse("s.yaml", []byte(c.source), nil)
			expectError(t, err, "s.yaml:"+c.want)
		})
	}
}

// TestWorldsInAFile checks that a scenario's key "worlds" cannot list a world that is
// unable to run it.
func TestWorldsInAFile(t *testing.T) {
	const sim, both, containers = "worlds: [sim]\n", "worlds: [sim, process]\n", "worlds: [docker]\n"
	const starved = "faults:\n  - {kind: cpu-slow, target: broker, for: 1s, factor: 9}\n"
	const point = "faults:\n  - {kind: kill, target: broker, for: 1s, after: {point: ack}}\n"
	for _, c := range []struct{ name, lines, want string }{
		{"kind", both + starved, "7:6: faults.0 is not supported by one of the environments that the key \"worlds\" lists: --world process cannot inject a cpu-slow fault; use --world sim or docker"},
		{"kind in sim", sim + starved, ""},
		{"kind in any that can", starved, ""},
		{"kind in containers only", starved + "target: {kind: nsq}\n", ""},
		{"a point falls back to a time", both + point, ""},
		{"point in sim", sim + point, ""},
		{"lying disk", both + "target: {disk: lying}\n", "6:16: target.disk is not supported by one of the environments that the key \"worlds\" lists: the process world uses this machine's disk and cannot provide a lying disk"},
		{"lying disk in sim", sim + "target: {disk: lying}\n", ""},
		{"honest disk", both + "target: {disk: honest}\n", ""},
		{"knobs", both + "target: {knobs: {cache: 1}}\n", ""},
		{"kind in docker", containers + starved, ""},
		{"lying disk in docker", containers + "target: {disk: lying}\n", ""},
		{"network in docker", containers + "network: {latency: 1ms}\n", ""},
		{"another target in docker", containers + "target: {kind: nsq}\n", ""},
		{"network", both + "network: {latency: 1ms}\n", "6:11: network is not supported by one of the environments that the key \"worlds\" lists: the process world cannot change how the network behaves when no fault is active"},
		{"network in sim", sim + "network: {latency: 1ms}\n", ""},
		{"foreign target", both + "target: {kind: nsq}\n", "6:16: target.kind is not supported by one of the environments that the key \"worlds\" lists: the sim world runs only Pestle's own broker, not nsq"},
		{"flags", both + "target: {flags: [-x]}\n", "6:17: target.flags is not supported by one of the environments that the key \"worlds\" lists: the sim world starts no broker process, so it cannot pass flags to one"},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, err := Parse("s.yaml", []byte(smallest+c.lines), nil)
			if c.want != "" {
				expectError(t, err, "s.yaml:"+c.want)
			} else if err != nil {
				t.Error(err)
			}
		})
	}
}

func TestSettings(t *testing.T) {
	const source = smallest + "faults:\n  - {kind: kill, target: broker, times: 2, for: 1s}\n"
	for _, c := range []struct {
		setting string
		want    string // expected error; if empty, the case's check function must pass
		check   func(Scenario) bool
	}{
		{setting: "target.durability=memory", check: func(s Scenario) bool { return s.Target.Durability == "memory" }},
		{setting: "workload.topic=a=b", want: `workload.topic is "a=b"; write 1 to 64 letters, digits, '.', '_' and '-'`},
		{setting: "workload.producers.count=3", check: func(s Scenario) bool { return len(s.most.Producers) == 3 }},
		{setting: "faults.0.times=3..4", check: func(s Scenario) bool { return s.faults[0].times == (form.Span{Lo: 3, Hi: 4}) }},
		{setting: "phases.quiet={every: 10s, for: 4s}", check: func(s Scenario) bool { return s.phases.Quiet[0].From == 10*second }},
		{setting: "faults=[]", check: func(s Scenario) bool { return len(s.faults) == 0 }},
		{setting: "claims=[duplicate-consumed]", check: func(s Scenario) bool { return len(s.claims) == 1 }},

		{setting: "target.durability=memroy", want: `target.durability is "memroy"; did you mean "memory"? allowed: fsync, memory`},
		{setting: "traget.durability=memory", want: `unknown key "traget" in the scenario; did you mean "target"? allowed: name, about, baseline, general, worlds, target, network, workload, compose, application, standard, files, phases, features, process, few, groups, faults, omits, restore, avoidable, avoid, episodes, unsupported, mix, properties, claims`},
		{setting: "target.durabilty=memory", want: `unknown key "durabilty" in target; did you mean "durability"? allowed: kind, file, version, nodes, durability, settings, draw, image, config, flags, program, level, tls, running, existing_topic, disk, plant, knobs, auth`},
		{setting: "phases.recovery=6s", want: `phases.recovery is 6s, but a quiet window lasts only 5s, so progress could not be checked in it`},
		{setting: "faults.1.times=3", want: `faults is a list of length 1; the index "1" must be in 0..0`},
		{setting: "faults.first.times=3", want: `faults is a list of length 1; the index "first" must be in 0..0, or the name of an item`},
		{setting: "name.first=x", want: `name is a single value, not a mapping, and has no key "first"`},
		{setting: "phases.chaos", want: `write --set path=value, such as --set target.durability=memory`},
		{setting: "=40s", want: `write --set path=value, such as --set target.durability=memory`},
		{setting: "phases.chaos=", want: `the input is empty, or has only comments`},
		{setting: "phases.chaos=[", want: `invalid YAML: the input ends before this list or mapping is closed`},
		{setting: strings.Repeat("a.", 20) + "b=1", want: `the path is too long to name any key`},
	} {
		t.Run(c.setting, func(t *testing.T) {
			s, err := Parse("s.yaml", []byte(source), []string{c.setting})
			if c.want != "" {
				expectError(t, err, "--set "+c.setting+": "+c.want)
				return
			}
			if err != nil || !c.check(s) {
				t.Errorf("scenario %+v, error %v", s, err)
			}
		})
	}
}

func TestLaterSettingsWin(t *testing.T) {
	s, err := Parse("s.yaml", []byte(smallest), []string{"workload.topic=a", "workload.topic=b"})
	if err != nil || s.most.Topic != "b" {
		t.Errorf("topic %q, error %v", s.most.Topic, err)
	}
}

// TestLoadFindsAScenario checks the search order for a name: a file, then the scenarios
// directory, then the built-in scenarios. A directory does not count as a scenario.
func TestLoadFindsAScenario(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.MkdirAll(filepath.Join("scenarios", "targets"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir("swarm", 0o755); err != nil {
		t.Fatal(err)
	}
	for _, file := range []string{"own.yaml", "clock", "scenarios/clock.yaml", "scenarios/ring.yaml", "scenarios/targets/nsq.yaml"} {
		if err := os.WriteFile(file, []byte(smallest), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for word, want := range map[string]string{
		"own.yaml": "own.yaml", "clock": "clock", "ring": "scenarios/ring.yaml", "scenarios/ring.yaml": "scenarios/ring.yaml",
		"targets/nsq": "scenarios/targets/nsq.yaml", "swarm": "swarm", "targets/nsq-safe": "targets/nsq-safe",
	} {
		file, source, err := Read(word)
		own := word == "swarm" || word == "targets/nsq-safe"
		if err != nil || file != want || own == (string(source) == smallest) {
			t.Errorf("%s: %s, error %v; want %s", word, file, err, want)
		}
	}
	for word, want := range map[string]string{
		"everythin":                  `; did you mean "everything"?`,
		"/src/first-light.yaml":      `; the built-in scenario is named first-light`,
		"nsq-safe":                   `; the built-in scenario is named targets/nsq-safe`,
		"scenarios/first-light.yaml": `; the built-in scenario is named first-light`,
		"nothing-that-is-there":      "",
	} {
		_, err := Load(word, nil)
		expectError(t, err, "read scenario "+word+": no such file"+want+" (pestle scenarios lists the built-in ones)")
	}
}

// TestDraft checks that every system has a starter scenario that lists its options.
func TestDraft(t *testing.T) {
	for _, k := range target.Kinds() {
		text, err := Draft(k.Name, "mine")
		if err != nil {
			t.Error(err)
			continue
		}
		s, err := Parse("mine.yaml", text, nil)
		if err != nil || s.Name != "mine" || s.Target.Kind != k.Name {
			t.Errorf("%s: scenario %s for %s, error %v", k.Name, s.Name, s.Target.Kind, err)
		}
		for _, d := range k.Durability {
			if !strings.Contains(string(text), d) {
				t.Errorf("%s: the draft does not say that durability can be %s", k.Name, d)
			}
		}
	}
	if _, err := Draft("zeromq", "mine"); err == nil {
		t.Error("a draft for a system that there is not")
	}
}

func TestLoadRefusesAHugeFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "huge.yaml")
	if err := os.WriteFile(path, []byte(strings.Repeat("#", MaxScenario+1)), 0o644); err != nil {
		t.Fatal(err)
	}
	_, err := Load(path, nil)
	expectError(t, err, "read scenario: "+path+" has more than 1048576 bytes")
}

func FuzzParse(f *testing.F) {
	for _, file := range shipped(f) {
		source, err := os.ReadFile(file)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(source)
	}
	f.Add([]byte(smallest))
	f.Add([]byte("a: &b [*b]\n? {c: d}\n: - e\n  - |\n   f\n"))
	f.Add([]byte("\ufeff%YAML 1.2\r\n---\r\nx-k: &k {kind: kill, target: broker, for: 0.5s}\r\nname: a\r\nfaults: [*k, {<<: [*k], times: 2}]\r\n---\r\n"))
	f.Fuzz(func(t *testing.T, source []byte) {
		s, err := Parse("s.yaml", source, nil)
		if err != nil {
			if strings.ContainsRune(err.Error(), '\n') {
				t.Errorf("error with more than one line: %q", err)
			}
			return
		}
		p, err := Expand(s, 1)
		if err != nil {
			return // the faults do not fit
		}
		if err := p.Validate(); err != nil {
			t.Errorf("a plan that its own check refuses: %v", err)
		}
	})
}

// shipped lists the built-in scenario files.
func shipped(t testing.TB) []string {
	t.Helper()
	var files []string
	for _, pattern := range []string{"*.yaml", "known-bugs/*.yaml", "targets/*.yaml"} {
		found, err := filepath.Glob(pattern)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, found...)
	}
	return files
}

func keyChoices(path string) []string { return keys().Must(path).Choices }

func expectError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil {
		t.Fatalf("no error; want %s", want)
	}
	if err.Error() != want {
		t.Errorf("error\n got %s\nwant %s", err, want)
	}
}
