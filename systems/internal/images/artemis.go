package images

import (
	"cmp"
	"errors"
	"regexp"
	"strings"
	"time"

	"pestle/systems"
	"pestle/systems/target"
)

func artemisImages() system {
	return system{
		kind: "activemq", Traits: Traits{Recovery: 35 * time.Second}, read: readArtemis,
		images: `(activemq-)?artemis(-broker)?|activemq(-classic)?|amq-broker.*|arkmq-org-broker`, programs: `artemis`,
		names: `artemis|activemq|amq`, variables: `ARTEMIS_(USER|USERNAME)|AMQ_USER|ANONYMOUS_LOGIN`, ports: `61616`, health: `artemis check|:8161`,
	}
}

var (
	xmlComment = regexp.MustCompile(`(?s)<!--.*?-->`)
	acceptor   = regexp.MustCompile(`<acceptor\b[^>]*>\s*tcp://([^?<\s]+)([^<]*)`)
)

func isClassic(image string) bool { return matches(`^activemq(-classic)?$`, repository(image)) }

func readArtemis(b *broker) bool {
	if len(b.args) > 0 && b.args[0] != "run" {
		return false
	}
	user := b.variable("ARTEMIS_USER", "ARTEMIS_USERNAME", "AMQ_USER")
	if isClassic(b.Image) && user == "" {
		b.refuse("runs ActiveMQ Classic, but Pestle supports only ActiveMQ Artemis; use apache/activemq-artemis, or describe Classic with pestle init --system-file")
	}
	config := xmlComment.ReplaceAllString(b.textOf(`/broker\.xml$`), "")
	address, parameters := "", ""
	for _, m := range acceptor.FindAllStringSubmatch(config, -1) {
		if speaks := !strings.Contains(m[2], "protocols=") || strings.Contains(m[2], "AMQP"); speaks && (address == "" || strings.Contains(parameters, "sslEnabled=true")) {
			address, parameters = m[1], m[2]
		}
	}
	if address == "" && acceptor.MatchString(config) {
		b.refuse("has no acceptor for AMQP; add AMQP to the protocols of one in broker.xml")
	}
	if b.node.Address = b.at(address, "61616"); strings.Contains(parameters, "sslEnabled=true") {
		b.useTLS(find(`keyStorePath=([^;&]+)`, parameters), strings.Contains(parameters, "needClientAuth=true"))
	}
	if strings.Contains(config, "<persistence-enabled>false") || strings.Contains(b.Text(), "--disable-persistence") {
		b.losesInKill("Persistence is off, so a kill loses messages, which fails the test. Set persistence-enabled to true.")
	}
	if strings.Contains(config, "<cluster-connection") || strings.Contains(b.Text(), "--clustered") {
		b.warn("Pestle tests one Artemis broker, and not its cluster.")
	}
	if !isOn(b.variable("ANONYMOUS_LOGIN", "DISABLE_SECURITY")) && !strings.Contains(config, "<security-enabled>false") {
		b.logIn(cmp.Or(user, "artemis"), cmp.Or(b.variable("ARTEMIS_PASSWORD", "AMQ_PASSWORD"), "artemis"))
	}
	return true
}

func artemisRecipe(t target.Target, _ systems.Node, _ systems.Site) (Recipe, error) {
	if isClassic(t.Image) || matches(`vromero/|artemiscloud/|amq-broker|arkmq`, t.Image) {
		return Recipe{}, errors.New("the image must take the variables of apache/activemq-artemis")
	}
	return Recipe{Data: "/var/lib/artemis-instance", Env: map[string]string{
		"ANONYMOUS_LOGIN": "true", "EXTRA_ARGS": strings.Join(append([]string{"--no-web", "--no-autotune"}, t.Flags...), " "),
		"JAVA_ARGS_APPEND": "-Dbrokerconfig.maxDiskUsage=100", // or the other files on the engine's disk could block the producers
	}}, nil
}
