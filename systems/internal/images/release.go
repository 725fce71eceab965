package images

import (
	"regexp"
	"strconv"
	"strings"

	"pestle/systems/target"
)

// This file finds out which release an image holds. A tag cannot tell: it may be "latest", a company's
// build number, or simply wrong.

// Probe is a short command that makes an image print its release.
type Probe struct {
	Entrypoint, Command []string // a nil Entrypoint keeps the image's own

	release *regexp.Regexp // its first group is the release
}

var (
	kafkaJar      = regexp.MustCompile(`/kafka_2\.\d+-(\d+\.\d+\.\d+(?:-[\w-]+)?)\.jar\b`)
	natsRelease   = regexp.MustCompile(`nats-server:? (?:version )?v?(\d+\.\d+\.\d+)`)
	rabbitRelease = regexp.MustCompile(`(?m)^(\d+\.\d+\.\d+)\S*\s*$`)
	redisRelease  = regexp.MustCompile(`(?m)^\w+ server v=(\d+\.\d+\.\d+)`)

	confluentRelease = regexp.MustCompile(`^(\d+)(\.\d+\.\d+)-(?:[\w-]*-)?(?:ccs|ce)$`)
)

// Probes lists the commands to try in turn. It is empty if no setting of the system depends on its release.
func Probes(t target.Target) []Probe {
	switch t.Kind {
	case "kafka": // a broker does not report its release, and its tools take seconds to start
		const search = `find /opt /usr/share/java /kafka -name 'kafka_2.*.jar' 2>/dev/null | grep . || find / -xdev -name 'kafka_2.*.jar'`
		return []Probe{{[]string{"sh"}, []string{"-c", search}, kafkaJar}}
	case "nats":
		return []Probe{{nil, []string{"--version"}, natsRelease}, {[]string{"nats-server"}, []string{"--version"}, natsRelease}}
	case "rabbitmq", "rabbitmq-stream":
		return []Probe{{[]string{"rabbitmqctl"}, []string{"version"}, rabbitRelease}}
	case "redis":
		return []Probe{{redisEntrypoint(t.Image), []string{"--version"}, redisRelease}}
	}
	return nil
}

// ReleaseIn returns the release in the probe's output, or "".
func (p Probe) ReleaseIn(output string) string {
	match := p.release.FindStringSubmatch(output)
	if match == nil {
		return ""
	}
	if confluent := confluentRelease.FindStringSubmatch(match[1]); confluent != nil {
		return kafkaOfConfluent(confluent[1], confluent[2])
	}
	release, _, _ := strings.Cut(match[1], "-")
	return release
}

// kafkaOfConfluent returns the major and minor release of Kafka in a Confluent Platform. From its
// release 7.0 on, which has Kafka 3.0, the two have the same minor numbers.
func kafkaOfConfluent(major, rest string) string {
	const first, ahead = 7, 4
	platform, err := strconv.Atoi(major)
	if err != nil || platform < first {
		return ""
	}
	return strconv.Itoa(platform-ahead) + rest[:strings.LastIndexByte(rest, '.')]
}
