package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"go.yaml.in/yaml/v4"
)

// testProject makes an image and a Compose file for the broker, and runs what pestle init writes for them.
func (t *trial) testProject(ctx context.Context) (_ observation, err error) {
	image := fmt.Sprintf("defects-%d/%s", os.Getpid(), t.row.name)
	if err := t.importImage(ctx, image); err != nil {
		return observation{}, err
	}
	defer func() { err = errors.Join(err, t.MustRun(context.WithoutCancel(ctx), "docker", "rmi", image)) }()
	project, err := yaml.Dump(t.project(image))
	if err != nil {
		return observation{}, err
	}
	if err := t.write("compose.yaml", string(project)); err != nil {
		return observation{}, err
	}
	if err := t.MustRun(ctx, t.programs.pestle, "init", "--compose", "compose.yaml"); err != nil {
		return observation{}, err
	}
	return t.runCampaign(ctx, t.programs.pestle, t.kind(), "stack.yaml", "--seeds", "1", "--set", permission)
}

// importImage makes an image that has only the broker, which is named after its kind.
func (t *trial) importImage(ctx context.Context, image string) error {
	const archive = "image.tar"
	err := t.MustRun(ctx, "tar", "--create", "--dereference", "--file", archive, "--transform", "s/.*/"+t.kind()+"/",
		"--directory", filepath.Dir(t.broker()), filepath.Base(t.broker()))
	if err != nil {
		return err
	}
	return errors.Join(t.MustRun(ctx, "docker", "import", archive, image), os.Remove(filepath.Join(t.Dir, archive)))
}

func (t *trial) project(image string) map[string]any {
	var hosts []string
	for n := range t.row.nodes {
		hosts = append(hosts, fmt.Sprint("node-", n+1))
	}
	services, volumes := map[string]any{}, map[string]any{}
	for i, host := range hosts {
		services[host] = map[string]any{
			"image":      image,
			"entrypoint": []string{"/" + t.kind()},
			"command":    t.brokerArgs("0.0.0.0", "/data", i+1, hosts),
			"volumes":    []string{host + ":/data"},
		}
		volumes[host] = map[string]any{}
	}
	return map[string]any{"name": "defects-" + t.row.name, "services": services, "volumes": volumes}
}

// The brokers' usual ports.
const (
	tinyPort = "11300"
	tcpPort  = "4150"
	httpPort = "4151"
	peerPort = "4160"
)

// brokerArgs returns the arguments of the node with an id, which counts from 1 in hosts.
func (t *trial) brokerArgs(listen, data string, id int, hosts []string) []string {
	if t.usesTiny() {
		return []string{"-l", listen, "-p", tinyPort, "-b", data, t.tinyFlag()}
	}
	args := []string{"broker", "--data-path=" + data, "--tcp-address=" + listen + ":" + tcpPort, "--http-address=" + listen + ":" + httpPort}
	if t.row.own.inMemory {
		args = append(args, "--durability=memory")
	}
	if len(hosts) == 1 {
		return args
	}
	var members []string
	for i, host := range hosts {
		members = append(members, fmt.Sprintf("%d=%s:%s", i+1, host, peerPort))
	}
	return append(args, fmt.Sprint("--node-id=", id), "--peer-address="+listen+":"+peerPort, "--cluster="+strings.Join(members, ","))
}
