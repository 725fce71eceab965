package images

import (
	"strings"
	"time"

	"pestle/systems"
	"pestle/systems/target"
)

func beanstalkdImages() system {
	return system{
		kind: "beanstalkd", Traits: Traits{Recovery: 20 * time.Second}, read: readBeanstalkd, images: `(docker-|alpine-)?beanstalkd(-alpine)?`, programs: `beanstalkd`,
		names: `beanstalkd?`, variables: `BEANSTALKD_LISTEN_\w+`, ports: `11300`, health: `\b11300\b`,
	}
}

func readBeanstalkd(b *broker) bool {
	line := " " + strings.Join(b.args, " ")
	if b.node.Address = b.at(find(` -p *(\d+)`, line), "11300"); !strings.Contains(line, " -b") {
		b.losesInKill("The command has no -b, and without a binlog a kill loses all jobs, which fails the test. Start " + b.Service + " with -b DIRECTORY.")
	}
	return true
}

func beanstalkdRecipe(t target.Target, _ systems.Node, at systems.Site) (Recipe, error) {
	command := []string{"-z", "2097152"} // fits the workload's largest message
	if interval, syncs := map[string]string{"always": "0", "50ms": "50"}[t.Settings["binlog"]]; syncs {
		command = append(command, "-b", at.Dir, "-f", interval)
	}
	return Recipe{Data: at.Dir, Entrypoint: []string{"beanstalkd"}, Command: append(command, t.Flags...)}, nil
}
