package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
)

// way is a column of the table.
type way struct {
	name   string
	method string // for the results page
	run    func(*trial, context.Context) (observation, error)

	drawsEpisodes  bool // each seed tests other combinations with real processes, so a defect gets several
	runsOnlyPestle bool // it cannot test the tiny broker

	noCluster string // why it cannot test several nodes, or ""
}

const (
	sweepRuns      = 120 // of about 320; the rarest operations come first
	simulatedSeeds = 10

	// permission gives containers power losses and disk faults.
	permission = "compose.allow=power-loss"

	// workloadAndFaults are those of the built-in scenario hazards.
	workloadAndFaults = "workload:\n  producers: {rate: 10/s, pending: 8}\nfaults: hazards\n"
)

var ways = []way{
	{
		name: "sim", run: (*trial).simulate, method: fmt.Sprintf("`pestle campaign hazards --world sim`; a defect gets up to %d seeds", simulatedSeeds),
		runsOnlyPestle: true,
	},
	{name: "process", run: (*trial).runProcesses, drawsEpisodes: true, method: "`pestle campaign hazards --world process` as root; the tiny broker gets the same faults through a system file"},
	{name: "docker", run: (*trial).runContainers, drawsEpisodes: true, method: "`pestle campaign hazards --world docker --set " + permission + "`"},
	{name: "compose", run: (*trial).testProject, drawsEpisodes: true, method: "the scenario that `pestle init` writes for a Compose file with the broker, and the same `--set`"},
	{
		name: "sweep", run: (*trial).sweep, method: fmt.Sprintf("`faults: files`, until the first finding or for %d runs", sweepRuns),
		noCluster: "A sweep tests one node, so it has no replication and no failover.",
	},
	{name: "existing", run: (*trial).testExisting, drawsEpisodes: true, method: "`faults: hazards` on running brokers, with commands to kill, start, pause and resume them"},
	{
		name: "antithesis", run: (*trial).runTemplate, method: "the template's commands without the platform, with one kill of all brokers over a backlog",
		runsOnlyPestle: true,
	},
}

func (t *trial) simulate(ctx context.Context) (observation, error) {
	if t.row.isSound() {
		return t.runHazards(ctx, "sim", 1)
	}
	return t.runHazards(ctx, "sim", simulatedSeeds)
}

func (t *trial) runContainers(ctx context.Context) (observation, error) {
	return t.runHazards(ctx, "docker", 1, "--set", permission)
}

// tinySystem is the tiny broker's system file.
const tinySystem = `name: tiny
start: [%q, -l, "{host}", -p, "{port}", -b, "{data}", %q]
client: [python3, %q]
can: [defer, lease, touch, requeue, requeue-delay]
promises: {order: partition}
`

func (t *trial) runProcesses(ctx context.Context) (observation, error) {
	if !t.usesTiny() {
		return t.runHazards(ctx, "process", 1)
	}
	client, err := filepath.Abs("docs/examples/beanstalkd/client.py")
	if err != nil {
		return observation{}, err
	}
	err = errors.Join(
		t.write("system.yaml", fmt.Sprintf(tinySystem, t.broker(), t.tinyFlag(), client)),
		t.write("scenario.yaml", "name: tiny\ntarget: {file: system.yaml}\n"+workloadAndFaults),
	)
	if err != nil {
		return observation{}, err
	}
	return t.runCampaign(ctx, t.programs.pestle, "file:tiny", "scenario.yaml", "--seeds", "1")
}

// runHazards runs the built-in scenario.
func (t *trial) runHazards(ctx context.Context, world string, seeds int, flags ...string) (observation, error) {
	args := []string{"hazards", "--world", world, "--seeds", fmt.Sprint(seeds), "--until-finding", "--set", fmt.Sprint("target.nodes=", t.row.nodes)}
	args = append(args, flags...)
	if t.usesTiny() {
		args = append(args, "--set", "target.kind=beanstalkd", "--set", "target.flags=["+t.tinyFlag()+"]")
		return t.runCampaign(ctx, t.programs.pestle, t.kind(), args...)
	}
	if t.row.own.inMemory {
		args = append(args, "--set", "target.durability=memory")
	}
	return t.runCampaign(ctx, t.broker(), t.kind(), args...)
}

func (t *trial) sweep(ctx context.Context) (observation, error) {
	// Only episodes test these hazards, and only the first trials run. The gate still names what is missing.
	t.accepted = ", accept: [directory-loss, sync-error, redelivery, lease-expiry, delayed-messages, connection-loss, large-backlog, read-error, file-points]"
	return t.runCampaign(ctx, t.programs.pestle, t.kind(), "targets/beanstalkd-files", "--until-finding", "--seeds", fmt.Sprint(sweepRuns), "--set", "target.flags=["+t.tinyFlag()+"]")
}

func (t *trial) testExisting(ctx context.Context) (_ observation, err error) {
	c, err := t.startCluster()
	if err != nil {
		return observation{}, err
	}
	defer func() { err = errors.Join(err, c.close()) }()
	running, err := json.Marshal(c.describe())
	if err != nil {
		return observation{}, err
	}
	scenario := fmt.Sprintf("name: existing\ntarget: {kind: %s, running: %s}\n%s", t.kind(), running, workloadAndFaults)
	if err := t.write("existing.yaml", scenario); err != nil {
		return observation{}, err
	}
	if err := c.awaitPorts(ctx); err != nil {
		return observation{}, err
	}
	// The nodes have no command for a graceful stop, and only a listed episode builds a large backlog in them.
	t.accepted = ", accept: [graceful-stop, large-backlog]"
	return t.runCampaign(ctx, t.programs.pestle, t.kind(), "existing.yaml", "--seeds", "1")
}

// runTemplate follows the Antithesis guide's local run, and also consumes before the backlog is built.
func (t *trial) runTemplate(ctx context.Context) (_ observation, err error) {
	c, err := t.startCluster()
	if err != nil {
		return observation{}, err
	}
	defer func() { err = errors.Join(err, c.close()) }()
	var tcp, http []string
	for _, n := range c.describe() {
		tcp, http = append(tcp, n.Address), append(http, n.HTTP)
	}
	t.Env = append(t.Env, "PESTLE_STATE="+filepath.Join(t.Dir, "state"), "PESTLE_DRAIN_WITHIN=45s",
		"PESTLE_NSQD_TCP="+strings.Join(tcp, ","), "PESTLE_NSQD_HTTP="+strings.Join(http, ","))
	for _, name := range []string{"first_topic", "parallel_driver_produce", "parallel_driver_consume", "parallel_driver_produce"} {
		if err := t.MustRun(ctx, t.programs.pestle, "antithesis", name); err != nil {
			return observation{}, err
		}
	}
	if err := c.crash(); err != nil {
		return observation{}, err
	}
	if _, err := t.Execute(ctx, t.programs.pestle, "antithesis", "finally_verdict"); err != nil {
		return observation{}, err
	}
	return readVerdict(filepath.Join(t.Dir, "state", "verdict.json"))
}
