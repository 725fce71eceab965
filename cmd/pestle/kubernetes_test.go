package main

import (
	"bytes"
	"encoding/json"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"pestle/internal/cli"
	"pestle/internal/testsize"
)

// awkwardFile has a name that Kubernetes would expand and YAML would misread.
const awkwardFile = "my scenarios/$(JOB_COMPLETION_INDEX) $$: #'\".yaml"

// userFolder returns a folder with a scenario and a release policy. The policy includes a
// control, a scenario that must fail.
func userFolder(t *testing.T) string {
	dir := t.TempDir()
	mustWrite(t, filepath.Join(dir, awkwardFile), tinyScenario)
	mustWrite(t, filepath.Join(dir, "gate.yaml"), "targets: [{kind: pestle, seeds: 3, hazards: [node-crash], accept: [node-crash], properties: [no-data-loss]}]\r\n"+
		"controls: [{scenario: tiny, set: target.durability=memory, property: no-data-loss}]\r\n")
	return dir
}

// pestleIn runs pestle in a folder, and returns its standard output.
func pestleIn(t *testing.T, dir string, code int, args ...string) []byte {
	t.Helper()
	cmd := exec.Command("pestle", args...)
	cmd.Dir = dir
	output, _ := expectExit(t, cmd, code)
	return output
}

func expectExit(t *testing.T, cmd *exec.Cmd, code int) (stdout []byte, stderr string) {
	t.Helper()
	var errors strings.Builder
	cmd.Stderr = &errors
	stdout, err := cmd.Output()
	if cmd.ProcessState.ExitCode() != code {
		t.Fatalf("%q: %v, want exit code %d\n%s%s", cmd.Args, err, code, &errors, stdout)
	}
	return stdout, errors.String()
}

func manifestArgs(name string, more ...string) []string {
	return append([]string{"campaign", awkwardFile, "--kubernetes=3", "--image=pestle:dev", "--claim=campaigns", "--policy=gate.yaml", "--name=" + name}, more...)
}

// TestKubernetesPods runs the manifest's containers as processes, without a cluster.
func TestKubernetesPods(t *testing.T) {
	testsize.Large(t)
	t.Parallel()
	dir, volume := userFolder(t), t.TempDir()
	container := func(job int, index string, flags ...string) *exec.Cmd {
		var list struct{ Items []kubeObject }
		if err := json.Unmarshal(pestleIn(t, dir, exitPass, manifestArgs("nightly", append(flags, "--seeds=3", "--json")...)...), &list); err != nil {
			t.Fatal(err)
		}
		return list.Items[job].Spec.Template.Spec.command(t, index, volume, func(string) kubeObject { return list.Items[0] })
	}
	const shardJob, gateJob = 1, 2
	expectExit(t, container(shardJob, "0"), exitPass)
	expectExit(t, container(shardJob, "1"), exitPass)
	if _, said := expectExit(t, container(gateJob, "", "--wait=1ns"), exitInconclusive); !strings.Contains(said, "1 of 3 shards did not finish") {
		t.Errorf("it does not name the missing shard:\n%s", said)
	}
	expectExit(t, container(shardJob, "2"), exitPass)
	if output, _ := expectExit(t, container(gateJob, ""), exitPass); !bytes.Contains(output, []byte("\nGREEN ")) {
		t.Errorf("the gate did not run:\n%s", output)
	}
	// A campaign with the same name but different settings must not reuse the earlier
	// results.
	if _, said := expectExit(t, container(gateJob, "", "--set=target.nodes=3"), exitUsage); !strings.Contains(said, "contains a different campaign") {
		t.Errorf("it does not refuse the earlier results:\n%s", said)
	}
}

func TestKubernetesUsage(t *testing.T) {
	policy := filepath.Join(t.TempDir(), "gate.yaml")
	mustWrite(t, policy, "targets: [{kind: pestle, properties: [drain]}]\ncontrols: [{scenario: unknown, property: drain}]\n")
	const cluster = "--kubernetes=2 --image=pestle --claim=c "
	for flags, want := range map[string]string{
		"--image=pestle":               "--image only works with --kubernetes",
		"--kubernetes=2":               "needs --image",
		cluster + "--kubernetes=0":     "must be 1 to 4,",
		cluster + "--kubernetes=5":     "must be 1 to 4,",
		cluster + "--shard=1/2":        "--shard does not work",
		cluster + "--budget=1m":        "--budget does not work",
		cluster + "--world=process":    "supports only simulation",
		cluster + "first-light":        "two scenarios are named first-light",
		cluster + "--policy=" + policy: "cannot run this control",
	} {
		var stdout, stderr strings.Builder
		root := rootCommand()
		root.SetOut(&stdout)
		root.SetErr(&stderr)
		code := cli.Execute(t.Context(), root, strings.Fields("campaign first-light --seeds=4 "+flags))
		if code != exitUsage || stdout.Len() > 0 || !strings.Contains(stderr.String(), want) {
			t.Errorf("%s: exit code %d, %d bytes of output, %q; want %q", flags, code, stdout.Len(), &stderr, want)
		}
	}
}
