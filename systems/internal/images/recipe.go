package images

import (
	"crypto/rand"
	"fmt"

	"pestle/systems"
	"pestle/systems/target"
)

// Recipe says how an image runs one broker. An empty field keeps the image's own value.
type Recipe struct {
	Entrypoint, Command []string
	User, StopSignal    string
	Env                 map[string]string
	Files               map[string]string // the content of each file, by its path
	Data                string            // the directory that needs a volume, to which every user must be able to write

	secretVariable string // gets a random value, which the brokers of one run share
}

const (
	root      = "0"
	configDir = "/etc/pestle"
	peerPort  = "9093"
)

// Recipes returns a recipe for each of t.Running, or an error if t.Image cannot run as t says.
func Recipes(t target.Target) (list []Recipe, err error) {
	recipe := map[string]func(target.Target, systems.Node, systems.Site) (Recipe, error){
		"activemq": artemisRecipe, "beanstalkd": beanstalkdRecipe, "kafka": kafkaRecipe, "nats": natsRecipe, "nsq": nsqRecipe,
		"pestle": pestleRecipe, "rabbitmq": rabbitRecipe, "rabbitmq-stream": rabbitRecipe, "redis": redisRecipe,
	}[t.Kind]
	if recipe == nil {
		return nil, fmt.Errorf("target.image does not apply to %s; remove it", t.Kind)
	}
	if kind := otherKind(t); kind != "" {
		return nil, fmt.Errorf("target.image is %s, an image of %s, but target.kind is %s; correct one of them", t.Image, kind, t.Kind)
	}
	at := systems.Site{Dir: "/data"}
	for i, n := range t.Running {
		at.Nodes = append(at.Nodes, systems.Node{Name: n.Service, Number: i + 1, Endpoints: systems.Endpoints{TCP: n.Address, HTTP: n.HTTP, Peer: n.Service + ":" + peerPort}})
	}
	shared := rand.Text()
	for _, n := range at.Nodes {
		r, err := recipe(t, n, at)
		if err != nil {
			return nil, fmt.Errorf("with target.image %s, %w; for other setups, write a Compose file and run pestle init --compose", t.Image, err)
		}
		if r.secretVariable != "" {
			r.Env[r.secretVariable] = shared
		}
		list = append(list, r)
	}
	return list, nil
}

// otherKind returns the system that the target's image is known to hold instead of the target's, or "".
func otherKind(t target.Target) (kind string) {
	for _, s := range systemsByRank() {
		if holds := matches(`^(`+s.images+`)$`, repository(t.Image)); holds && s.kind == t.Kind {
			return ""
		} else if holds && kind == "" {
			kind = s.kind
		}
	}
	return kind
}
