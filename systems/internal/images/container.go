// Package images knows the container images of the built-in systems. It recognises brokers in the
// definitions of containers, and defines the containers that run a target from an image. It never
// calls an engine, and reads only the files that it is handed.
//
//	for _, cluster := range images.Recognize(containers) {
//		fmt.Println(cluster.Kind, cluster.Nodes, cluster.Refusal)
//	}
//	recipes, err := images.Recipes(target.Target{Kind: "redis", Image: "redis:8"}.Complete())
package images

import (
	"cmp"
	"maps"
	"net"
	"path"
	"regexp"
	"slices"
	"strings"
)

// Container is the definition of one service.
type Container struct {
	Service string
	Hosts   []string // the names and fixed addresses at which other services reach it, its own host name first
	Image   string   // for a build, the image that it starts from
	Command []string // the entry point and the command, as far as they replace those of Image
	Health  []string // the health check
	Env     map[string]string
	Ports   []string // the ports inside the container that it publishes or exposes
	Job     bool     // another service waits for its end

	MemoryLimit int64 // in bytes, or 0

	Files   func() []File            // lists the small files that the project gives it
	Missing func(path string) string // returns the absent file that should be bound at a path, or ""
	Place   func(path string) string // names what holds a path if other containers can mount it too, or returns ""
}

// File is a file in a container.
type File struct {
	Path, Text string
	Source     string // its path on this machine, or ""
	Unsure     bool   // the container's command writes it, and Text may lack some of that
}

// Repository returns the last part of the image's name, without the tag.
func (c Container) Repository() string { return repository(c.Image) }

func repository(image string) string {
	image, _, _ = strings.Cut(image, "@")
	name, _, _ := strings.Cut(path.Base(image), ":")
	return name
}

// isOfficial reports whether an image is Docker's official one of a name, from Docker Hub or a mirror.
func isOfficial(image, name string) bool {
	return matches(`^([\w-]+[.:][\w.:-]+/|(.*/)?library/)?`+name+`([:@][^/]*)?$`, image)
}

func isBitnami(image string) bool { return strings.Contains(image, "bitnami") }

// Text returns the command and the values of the variables, one on each line.
func (c Container) Text() string {
	lines := []string{strings.Join(c.Command, " ")}
	for _, name := range slices.Sorted(maps.Keys(c.Env)) {
		lines = append(lines, c.Env[name])
	}
	return strings.Join(lines, "\n")
}

var hostName = regexp.MustCompile(`[\w.-]+`)

// NamedIn reports whether a text has one of the container's host names as a word.
func (c Container) NamedIn(text string) bool {
	return slices.ContainsFunc(hostName.FindAllString(text, -1), func(word string) bool { return slices.Contains(c.Hosts, word) })
}

// file returns the file at a path, or the zero value. The working directory is unknown, so a
// relative path matches in any directory.
func (c Container) file(name string) File {
	if name == "" {
		return File{}
	}
	name = path.Clean(name)
	for _, f := range c.Files() {
		if f.Path == name || !path.IsAbs(name) && strings.HasSuffix(f.Path, "/"+name) {
			return f
		}
	}
	return File{}
}

// textOf joins the files whose paths match a regular expression.
func (c Container) textOf(pattern string) (text string) {
	wanted := compiled(pattern)
	for _, f := range c.Files() {
		if wanted.MatchString(f.Path) {
			text += f.Text + "\n"
		}
	}
	return text
}

// variable returns the first of some variables that is set, itself or through NAME_FILE.
func (c Container) variable(names ...string) string {
	for _, name := range names {
		if value := cmp.Or(c.Env[name], strings.TrimSpace(c.file(c.Env[name+"_FILE"]).Text)); value != "" {
			return value
		}
	}
	return ""
}

// at returns the container's address with the port of the first listener that is not empty.
func (c Container) at(listeners ...string) string {
	return net.JoinHostPort(c.Service, portOf(cmp.Or(listeners...)))
}

func portOf(address string) string { return address[strings.LastIndexByte(address, ':')+1:] }

func hostOf(address string) string {
	host, _, _ := net.SplitHostPort(address) // empty if there is none
	return host
}

func isLoopback(host string) bool { return host == "localhost" || net.ParseIP(host).IsLoopback() }

func isOn(value string) bool {
	return slices.Contains([]string{"true", "yes", "on", "1"}, strings.ToLower(value))
}
