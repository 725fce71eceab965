package stack

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
)

// This file gets the images of a copy, without changing a tag that exists.

// Image describes the image of a service.
type Image struct {
	ID                  string
	Entrypoint, Command []string
	HealthCheck         HealthCheck
	Env                 []string // its variables, as NAME=VALUE
	Volumes             []string
	Ports               []string // the exposed TCP ports
}

// Builder returns the service whose build gives this one its image, or nil.
func (p *Project) Builder(s *Service) *Service {
	if s.Build != nil {
		return s
	}
	for _, name := range p.Names() {
		if other := p.Services[name]; other.Build != nil && other.Image == s.Image {
			return other
		}
	}
	return nil
}

// ImageName returns the name of a service's image in the copy with the given name.
func (p *Project) ImageName(copyName string, s *Service) string {
	if builder := p.Builder(s); builder != nil {
		return copyName + "-build:" + builder.Name
	}
	return s.Image
}

// platformVariable names the platform of the services that have none.
const platformVariable = "DOCKER_DEFAULT_PLATFORM"

// ApplyDefaultPlatform writes the user's default platform into the services. The commands that make
// the copy do not get that variable, because Pestle's own containers have the engine's platform.
// The brokers of target.image name none: like the probe for the release, they take the image that the engine has.
func (c *Copy) ApplyDefaultPlatform(ctx context.Context) {
	if c.plan.Target.Image != "" {
		return
	}
	platform, _ := c.Variable(ctx, platformVariable)
	for _, s := range c.Services {
		if platform != "" && !s.has("platform") {
			s.keys["platform"] = platform
		}
	}
}

// Pull downloads the images of services, which the engine must not have.
func (c *Copy) Pull(ctx context.Context, missing []*Service) error {
	if image := c.plan.Target.Image; image != "" {
		return PullImage(ctx, image)
	}
	services := object{}
	var names []string
	for _, s := range missing {
		services[s.Name], names = s.only("image", "platform"), append(names, s.Image)
	}
	if err := apply(ctx, "pestle", object{"services": services}, nil, "pull", "--quiet"); err != nil {
		return fmt.Errorf("the engine does not have %s, and could not pull it: %w; pull or build it, or leave its service out with compose.without", strings.Join(sortedSet(names), ", "), err)
	}
	return nil
}

// PullImage pulls the image of a target, for the user's default platform.
func PullImage(ctx context.Context, image string) error {
	broker := object{"image": image}
	if platform := os.Getenv(platformVariable); platform != "" {
		broker["platform"] = platform
	}
	if err := apply(ctx, "pestle", object{"services": object{"broker": broker}}, nil, "pull", "--quiet"); err != nil {
		return fmt.Errorf("the engine does not have %s, and could not pull it: %w; correct its name, or pull or build it", image, err)
	}
	return nil
}

// Builders lists the services whose images the copy builds.
func (c *Copy) Builders() (names []string) {
	for _, s := range c.Selected {
		if builder := c.Builder(s); builder != nil {
			names = append(names, builder.Name)
		}
	}
	return sortedSet(names)
}

// Build builds the images from today's sources, under the copy's own tags and with the labels.
func (c *Copy) Build(ctx context.Context, copyName string, labels map[string]string) error {
	scratch, err := os.MkdirTemp("", "pestle-build-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(scratch) }() // a leftover in the temporary directory must not fail the run
	services, secrets := object{}, object{}
	for _, s := range c.Services { // one build may use another as a context
		if s.Build == nil {
			continue
		}
		build := maps.Clone(s.Build)
		maps.DeleteFunc(build, func(key string, _ any) bool {
			return slices.Contains([]string{"tags", "cache_to", "pull", "platforms"}, key)
		})
		build["labels"] = labels
		if slices.Contains(c.Builders(), s.Name) {
			c.cleanContext(ctx, build, scratch)
		}
		service := s.only("platform")
		service["build"], service["image"], services[s.Name] = build, c.ImageName(copyName, s), service
	}
	for name, a := range c.Secrets {
		if a.File != "" {
			secrets[name] = object{"file": a.File}
		} else if a.Environment != "" {
			secrets[name] = object{"environment": a.Environment}
		}
	}
	// The project's name becomes a label, so a fixed one keeps the build cache valid.
	if err := apply(ctx, "pestle", object{"services": services, "secrets": secrets}, c.secretVariables(ctx), append([]string{"build"}, c.Builders()...)...); err != nil {
		return fmt.Errorf("build %s:\n  %w", strings.Join(c.Builders(), ", "), err)
	}
	return nil
}

// only returns those of the given keys that the service has.
func (s *Service) only(keys ...string) object {
	kept := object{}
	for _, key := range keys {
		if value := s.keys[key]; value != nil {
			kept[key] = value
		}
	}
	return kept
}
