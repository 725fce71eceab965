package nsq

import (
	"strings"

	"pestle/systems/internal/nsq/gonsq"
	"pestle/systems/nsqclient"
	"pestle/systems/target"
	"pestle/workload"
)

// Connect implements systems.System.
func (s System) Connect(name string, config workload.ClientConfig, report func(workload.Event)) (workload.Client, error) {
	if name == "go-nsq" && s.discovers() {
		config.Discovery = target.LookupdDiscovery
	}
	directories, err := directoriesOf(config)
	switch {
	case err != nil:
		return nil, err
	case name == "go-nsq":
		return gonsq.OpenAs(s.Auth, config, strings.Join(directories, ","), report)
	case name == target.OverHTTP && config.Channel == "":
		return openPublisher(s.Auth, config, report), nil
	}
	c := nsqclient.OpenAs(s.Auth, config, report)
	if directories == nil {
		return c, nil
	}
	return discover(c, directories, config.Topic, c.Listed), nil
}
