package compose

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/docker/docker/api/types"
	"github.com/docker/docker/api/types/system"
	"github.com/docker/docker/client"
)

// ErrNoEngine means that no Docker engine responds, so nothing can run in containers.
var ErrNoEngine = errors.New("no Docker engine answers")

// Engine is a connection to a Docker engine. It is safe for concurrent use.
type Engine struct {
	api         *client.Client
	info        system.Info
	contextName string // name of the Docker context that selected the engine
	podman      bool   // the engine is Podman, through its imitation of Docker's API
}

// Facts is an engine's description of itself, for display.
type Facts struct {
	Version       string `json:"version"`
	API           string `json:"api"` // negotiated API version
	System        string `json:"system"`
	Kernel        string `json:"kernel"`
	Architecture  string `json:"architecture"`
	Cgroup        string `json:"cgroup"` // version, 1 or 2
	StorageDriver string `json:"storage_driver"`
	Processors    int    `json:"processors"`
	Memory        int64  `json:"memory"` // bytes
	Host          string `json:"host"`
	Context       string `json:"context"` // the Docker context that selected Host
	Rootless      bool   `json:"rootless"`
}

// Connect finds the engine as the docker command does, by DOCKER_HOST or the current Docker
// context, and negotiates an API version with it. The error wraps ErrNoEngine if no engine
// responds.
func Connect(ctx context.Context) (*Engine, error) {
	contextName, options, err := endpoint()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNoEngine, err)
	}
	return open(ctx, contextName, options...)
}

func open(ctx context.Context, contextName string, options ...client.Opt) (*Engine, error) {
	ctx, cancel := context.WithTimeout(ctx, callWithin)
	defer cancel()
	api, err := client.NewClientWithOpts(append(options, client.WithAPIVersionNegotiation())...)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNoEngine, err)
	}
	info, err := api.Info(ctx) // also negotiates the API version
	if err != nil {
		at := api.DaemonHost()
		if contextName != defaultContext {
			at += fmt.Sprintf(" (Docker context %q)", contextName)
		}
		return nil, errors.Join(noEngine(at, err), api.Close())
	}
	e := &Engine{api: api, info: info, contextName: contextName}
	if info.OSType != "linux" {
		return nil, errors.Join(fmt.Errorf("the Docker engine at %s runs %s containers; switch it to Linux containers", api.DaemonHost(), info.OSType), api.Close())
	}
	version, _ := api.ServerVersion(ctx) // an engine that does not say counts as Docker
	e.podman = slices.ContainsFunc(version.Components, func(c types.ComponentVersion) bool { return strings.HasPrefix(c.Name, "Podman") })
	return e, nil
}

// noEngine wraps the error of the first call to an engine in ErrNoEngine, with advice on
// how to fix it.
func noEngine(at string, err error) error {
	if errors.Is(err, fs.ErrPermission) || strings.Contains(err.Error(), "permission denied") { // the Docker client does not always wrap fs.ErrPermission
		return fmt.Errorf("%w at %s: %w; run pestle as root or as a member of the socket's group (usually docker), or set DOCKER_HOST to another engine", ErrNoEngine, at, err)
	}
	return fmt.Errorf("%w at %s: %w; start one (dockerd, which may be rootless), or set DOCKER_HOST to its address", ErrNoEngine, at, err)
}

// Close closes the connection to the engine.
func (e *Engine) Close() error { return e.api.Close() }

// Facts returns the engine's description of itself at the time of Connect.
func (e *Engine) Facts() Facts {
	return Facts{
		Version: e.info.ServerVersion, API: e.api.ClientVersion(),
		System: e.info.OperatingSystem, Kernel: e.info.KernelVersion, Architecture: architecture(e.info.Architecture),
		Cgroup: e.info.CgroupVersion, StorageDriver: e.info.Driver,
		Processors: e.info.NCPU, Memory: e.info.MemTotal,
		Host: e.api.DaemonHost(), Context: e.contextName, Rootless: e.hasSecurityOption("rootless"),
	}
}

// architecture converts a kernel architecture name to its GOARCH name.
func architecture(kernel string) string {
	switch strings.ToLower(kernel) {
	case "x86_64":
		return "amd64"
	case "aarch64":
		return "arm64"
	}
	return kernel
}
