// Package stack reads a Compose project, and rewrites it into a private copy that shares nothing
// with the original. The Compose command parses the files, builds the images and creates the
// containers; this package never calls an engine itself.
//
//	p, err := stack.Load(ctx, *plan.Compose)
//	private, err := p.Isolate(plan)
//
// A Project holds the user's secrets, so it is kept only in memory.
package stack

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"pestle/scenarios"
)

// Project is a Compose project with its variables, includes and paths resolved.
type Project struct {
	Source   scenarios.Compose `json:"-"`
	Name     string
	Services map[string]*Service
	Networks map[string]struct {
		IPAM struct{ Config []addressPool }
	}
	Volumes map[string]struct {
		Options map[string]string `json:"driver_opts"`
	}
	Secrets map[string]Attachment
	Configs map[string]Attachment
	Unset   []string `json:"-"` // the variables that the files use and that have no value
}

// object is a part of a Compose model that passes through Pestle unread.
type object = map[string]any

// Service holds the keys of a service that Pestle reads.
type Service struct {
	Name          string `json:"-"`
	Image         string
	Build         object
	Entrypoint    []string
	Command       []string
	Environment   map[string]string
	ContainerName string `json:"container_name"`
	Hostname      string
	Domainname    string
	NetworkMode   string `json:"network_mode"`
	Networks      map[string]Endpoint
	Ports         []Port
	Profiles      []string
	Links         []string
	Volumes       []Mount
	VolumesFrom   []string `json:"volumes_from"`
	Secrets       []Mount
	Configs       []Mount
	DependsOn     map[string]Dependency `json:"depends_on"`
	Healthcheck   healthKeys
	PostStart     []Hook   `json:"post_start"`
	CapAdd        []string `json:"cap_add"`
	CapDrop       []string `json:"cap_drop"`
	Restart       string
	Scale         *int
	Deploy        struct {
		Replicas      *int
		RestartPolicy struct{ Condition string } `json:"restart_policy"`
		Resources     struct{ Limits struct{ Memory any } }
	}

	keys object // all of its keys
}

// Endpoint is a service's place in a network.
type Endpoint struct {
	Aliases []string `json:"aliases,omitempty"`
	Address string   `json:"ipv4_address,omitempty"`
}

// Port is a port that a service publishes.
type Port struct {
	Target    int
	Protocol  string
	Published any // a number, or a text with a number or a range
}

// Mount is a volume, a bound path, a secret or a config of a service.
type Mount struct {
	Type, Source, Target string
	ReadOnly             bool `json:"read_only"`
	Volume               struct{ Subpath string }
	Mode, UID, GID       any // of a secret or a config
}

// Attachment is the definition of a secret or a config.
type Attachment struct {
	File, Content, Environment string
	External                   any
}

// Dependency is an entry of depends_on.
type Dependency struct {
	Condition string
	Required  *bool
}

// The conditions of a Dependency.
const (
	Started   = "service_started"
	Healthy   = "service_healthy"
	Completed = "service_completed_successfully"
)

// Hook is a command that runs in a container.
type Hook struct {
	Command     []string
	User        string
	WorkingDir  string `json:"working_dir"`
	Environment map[string]string
}

// Parse reads the output of "compose config --format json".
func Parse(source scenarios.Compose, model []byte) (*Project, error) {
	model = unescaped(model)
	p := &Project{Source: source}
	var all struct{ Services map[string]object }
	exact := json.NewDecoder(bytes.NewReader(model))
	exact.UseNumber()
	if err := cmp.Or(json.Unmarshal(model, p), exact.Decode(&all)); err != nil {
		return nil, fmt.Errorf("read the project as Compose prints it: %w; try a newer Compose", err)
	}
	maps.DeleteFunc(p.Services, func(name string, s *Service) bool { return s == nil || all.Services[name] == nil })
	for name, s := range p.Services {
		s.Name, s.keys = name, all.Services[name]
	}
	return p, nil
}

// unescaped undoes the escapes in the output of "compose config", which is itself a Compose file.
func unescaped(model []byte) []byte { return bytes.ReplaceAll(model, []byte("$$"), []byte("$")) }

// Names lists the services in alphabetical order.
func (p *Project) Names() []string { return slices.Sorted(maps.Keys(p.Services)) }

// Replicas returns the number of the service's containers.
func (s *Service) Replicas() int { return *cmp.Or(s.Scale, s.Deploy.Replicas, new(1)) }

// Aliases lists the host names of a service in all of its networks.
func (p *Project) Aliases(s *Service) []string {
	names := []string{s.Name, cmp.Or(s.ContainerName, p.Name+"-"+s.Name+"-1"), s.Hostname}
	if s.Hostname != "" && s.Domainname != "" {
		names = append(names, s.Hostname+"."+s.Domainname)
	}
	for _, other := range p.Services {
		for _, link := range other.Links {
			if to, alias, _ := strings.Cut(link, ":"); to == s.Name {
				names = append(names, alias)
			}
		}
	}
	return sortedSet(names)
}

// sortedSet returns the distinct texts that are not empty.
func sortedSet(list []string) []string {
	return slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(list))), func(s string) bool { return s == "" })
}

// text returns the value of a key, or "" if it is not a text.
func (s *Service) text(key string) string {
	text, _ := s.keys[key].(string)
	return text
}

// has reports whether a key is set to something other than false or an empty value.
func (s *Service) has(key string) bool {
	value, _ := json.Marshal(s.keys[key]) // it came from JSON
	return !slices.Contains([]string{"null", "false", `""`, "[]", "{}"}, string(value))
}
