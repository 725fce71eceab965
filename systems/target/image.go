//det:ring0

package target

import (
	"strconv"
	"strings"
)

// This file handles target.image. Its brokers are the services of a project that the run generates.

// ConfiguredElsewhere reports whether the brokers' owner, and not the scenario, says how they start.
func (t Target) ConfiguredElsewhere() bool { return len(t.Running) > 0 && t.Image == "" }

// imageHas reports whether the brokers of an image have a capability that those of others' clusters lack.
func imageHas(c Capability) bool { return c == Values || c == ManyTopics || c == FinishUpgrade }

// imageNodes returns the brokers that run from the image.
func (t Target) imageNodes(k Kind) (list []Node) {
	for i := range min(t.Size(), MaxRunning) {
		n := Node{Service: "broker-" + strconv.Itoa(i+1)}
		if n.Address = n.Service + ":" + strconv.Itoa(k.port); k.HTTP {
			n.HTTP = n.Service + ":" + strconv.Itoa(k.httpPort)
		}
		list = append(list, n)
	}
	return list
}

// ValidImage reports whether a text can be the name of a container image.
func ValidImage(name string) bool {
	const letters = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
	return strings.Trim(name, letters+"._-/:@") == "" && strings.Trim(name, ".-/:@") == name
}

// checkImage returns the first key that does not suit target.image, and the reason.
func (t Target) checkImage() (key, why string) {
	const remove = "cannot be used with target.image; remove one of them"
	for _, rule := range []struct {
		broken   bool
		key, why string
	}{
		{!ValidImage(t.Image), "image", "must be the name of an image, such as apache/kafka:4.0.0"},
		{t.Description != nil, "image", "applies only to a built-in system"},
		{t.Auth != nil, "auth", remove}, {t.ExistingTopic != "", "existing_topic", remove},
		{t.Program != "", "program", remove}, {t.Disk != "", "disk", remove}, {t.Plant != "", "plant", remove},
		{t.TLS, "tls", remove}, {t.Knobs != nil, "knobs", remove},
		{len(t.Running) != min(t.Size(), MaxRunning), "running", remove},
	} {
		if t.Image != "" && rule.broken {
			return "target." + rule.key, rule.why
		}
	}
	return "", ""
}
