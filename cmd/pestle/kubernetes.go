package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"pestle/campaign"
	"pestle/campaign/fleet"
	"pestle/campaign/gate"
	"pestle/cmd/internal/kubernetes"
	"pestle/internal/form"
	"pestle/internal/worlds"
)

// kubernetesFlags holds the `pestle campaign` flags that configure the Kubernetes manifest.
type kubernetesFlags struct {
	shards                     int
	image, claim, name, policy string
	wait                       time.Duration
}

// exitInterrupted is the exit code of an interrupted pod, the same as for a process killed
// by SIGTERM. It differs from every verdict's code, so Kubernetes restarts the pod.
const exitInterrupted = 143

// defaultWait is the default of --wait. It gives a busy cluster time to schedule the
// shards.
const defaultWait = time.Hour

func (k *kubernetesFlags) define(flags *pflag.FlagSet) {
	flags.IntVar(&k.shards, "kubernetes", 0, fmt.Sprintf("run nothing, and print a Kubernetes manifest that runs the campaign in `N` pods (at most %d)", kubernetes.MaxShards))
	flags.StringVar(&k.image, "image", "", "with --kubernetes: Pestle's container `image`")
	flags.StringVar(&k.claim, "claim", "", "with --kubernetes: `name` of the ReadWriteMany volume claim for the results")
	flags.StringVar(&k.policy, "policy", "", "with --kubernetes: the gate's policy `file` (default: no gate; the result is the verdict of the merged campaign)")
	flags.StringVar(&k.name, "name", "", "with --kubernetes: `prefix` of the Jobs' names (default pestle-<scenario>-<time>)")
	flags.DurationVar(&k.wait, "wait", defaultWait, "with --kubernetes: give up when no shard has made progress for this long")
	// Few users need these flags. They are in the manual, so the step compat must keep them.
	for _, name := range []string{"kubernetes", "image", "claim", "policy", "name", "wait"} {
		flag := flags.Lookup(name)
		flag.Hidden = true
		flag.Annotations = map[string][]string{"manual": {"docs/guides/sharding.md"}}
	}
}

// check rejects flags that require --kubernetes when it is absent, and flags that conflict
// with it when it is set.
func (k kubernetesFlags) check(flags *pflag.FlagSet, seeds uint64) error {
	given := func(names ...string) string {
		if i := slices.IndexFunc(names, flags.Changed); i >= 0 {
			return names[i]
		}
		return ""
	}
	if !flags.Changed("kubernetes") {
		if name := given("image", "claim", "policy", "name", "wait"); name != "" {
			return fmt.Errorf("--%s only works with --kubernetes N", name)
		}
		return nil
	}
	switch name := given("shard", "budget", "until-finding", "interrupted-code"); {
	case name != "":
		return fmt.Errorf("--%s does not work with --kubernetes: each pod runs all seeds of its own shard", name)
	case k.image == "" || k.claim == "":
		return errors.New("--kubernetes needs --image (Pestle's container image) and --claim (a ReadWriteMany volume claim); see docs/guides/sharding.md")
	case k.wait <= 0:
		return fmt.Errorf("--wait %v: must be a positive duration, such as 30m", k.wait)
	}
	return k.checkShards("kubernetes", seeds)
}

func (k kubernetesFlags) checkShards(flag string, seeds uint64) error {
	if most := min(seeds, kubernetes.MaxShards); k.shards < 1 || uint64(k.shards) > most {
		return fmt.Errorf("--%s %d: must be 1 to %d, with at least one seed per pod", flag, k.shards, most)
	}
	return nil
}

// printManifest prints the Kubernetes objects that run the campaign.
func (f campaignFlags) printManifest(cmd *cobra.Command, sources []fleet.Source) error {
	k := f.kubernetes
	m := kubernetes.Campaign{
		Name: cmp.Or(k.name, defaultJobName(sources[0].Name, time.Now())), Image: k.image, Claim: k.claim,
		Shards: k.shards, CPUs: max(f.parallel, 1),
	}
	m.Dir = path.Join(kubernetes.VolumePath, path.Clean("/"+strings.TrimPrefix(cmp.Or(f.out, m.Name), kubernetes.VolumePath+"/")))
	var err error
	if m.Scenarios, err = f.ship(&m, sources); err != nil {
		return err
	}
	common := []string{fmt.Sprintf("--seeds=%d", f.seeds), fmt.Sprintf("--from=%d", f.from), "--world=" + campaign.WorldSim}
	if f.subject != "" {
		common = append(common, "--subject="+string(f.subject))
	}
	for _, s := range f.set {
		common = append(common, "--set="+s)
	}
	m.ShardArgs = slices.Concat([]string{"campaign"}, common, []string{fmt.Sprintf("--parallel=%d", m.CPUs), fmt.Sprintf("--interrupted-code=%d", exitInterrupted)})
	m.GateArgs = slices.Concat([]string{mergeAndGateName}, common, []string{fmt.Sprintf("--shards=%d", k.shards), "--wait=" + k.wait.String(), "--out=" + m.Dir})
	if k.policy != "" {
		args, err := f.shipPolicy(&m, sources)
		if err != nil {
			return err
		}
		m.GateArgs = append(m.GateArgs, args...)
	}
	if f.json {
		return m.WriteJSON(cmd.OutOrStdout())
	}
	return m.WriteYAML(cmd.OutOrStdout())
}

// defaultJobName returns a Job name with a timestamp. Each manifest needs a new name,
// because a Job cannot be changed or run again.
func defaultJobName(scenario string, now time.Time) string {
	const prefix = "pestle-"
	suffix := now.UTC().Format("-20060102-150405")
	return prefix + scenario[:min(len(scenario), kubernetes.MaxName-len(prefix)-len(suffix))] + suffix
}

// ship checks that pods can run the scenarios and returns the name by which a pod finds
// each one. It adds scenario files to the ConfigMap; built-in scenarios are already in the
// image.
func (f campaignFlags) ship(m *kubernetes.Campaign, sources []fleet.Source) ([]string, error) {
	var names []string
	for _, s := range sources {
		if !worlds.IsSimulated(s.World) {
			return nil, fmt.Errorf("%s would run with --world %s, but --kubernetes supports only simulation: add --world sim if the scenario supports it, or use --shard on your own machines", s.File, s.World)
		}
		name := s.File
		if info, err := os.Stat(s.File); err == nil && !info.IsDir() {
			name = m.AddFile(s.File, []byte(s.Text))
		}
		names = append(names, name)
	}
	return names, fleet.Check(fleet.Options{Scenarios: sources, Settings: f.set, From: f.from})
}

// shipPolicy adds the gate policy and the scenarios of its controls to the manifest, and
// returns the command-line arguments that refer to them.
func (f campaignFlags) shipPolicy(m *kubernetes.Campaign, sources []fleet.Source) ([]string, error) {
	text, err := form.ReadBounded(f.kubernetes.policy, kubernetes.MaxFiles)
	if err != nil {
		return nil, fmt.Errorf("read the policy: %w", err)
	}
	policy, err := gate.Parse(f.kubernetes.policy, text)
	if err != nil {
		return nil, err
	}
	if err := f.checkPolicyMatches(policy, sources); err != nil {
		return nil, err
	}
	args := []string{"--policy=" + m.AddFile(f.kubernetes.policy, text)}
	for _, k := range policy.Controls {
		name, err := f.shipControl(m, k, sources)
		if err != nil {
			return nil, fmt.Errorf("%s: the Kubernetes Job of the gate cannot run this control (an unsafe configuration that must fail): %w", k.At, err)
		}
		args = append(args, "--control="+name)
	}
	return args, nil
}

// checkPolicyMatches returns an error if the release policy does not match the scenarios,
// so that the release gate would fail regardless of the campaign's results.
func (f campaignFlags) checkPolicyMatches(policy gate.Policy, sources []fleet.Source) error {
	asked, err := fleet.Describe(fleet.Options{Scenarios: sources, Settings: f.set, From: f.from})
	if err != nil {
		return err
	}
	if err := policy.CheckScenarios(asked, f.set); err != nil {
		return fmt.Errorf("the release gate would fail regardless of the campaign's results: %w", err)
	}
	return nil
}

// shipControl adds the scenario of a control to the manifest and returns its name in the
// pods. It looks in the campaign's scenarios, the scenarios directory and the built-in
// scenarios.
func (f campaignFlags) shipControl(m *kubernetes.Campaign, k gate.Control, sources []fleet.Source) (string, error) {
	file := k.Scenario
	if i := slices.IndexFunc(sources, func(s fleet.Source) bool { return s.Name == k.Scenario }); i >= 0 {
		file = sources[i].File
	}
	control := controlFlags(k)
	found, err := control.sources(io.Discard, []string{file})
	if err != nil {
		return "", err
	}
	if found[0].Name != k.Scenario {
		return "", fmt.Errorf("the scenario in %s is named %s, not %s", found[0].File, found[0].Name, k.Scenario)
	}
	names, err := control.ship(m, found)
	if err != nil {
		return "", err
	}
	return names[0], nil
}
