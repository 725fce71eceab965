package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"pestle/campaign/fleet"
	"pestle/campaign/result"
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
	mustWrite(t, filepath.Join(dir, "gate.yaml"), "targets: [{kind: pestle, seeds: 3, properties: [no-data-loss]}]\r\n"+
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

// TestKubernetesCluster runs a failing and a passing campaign on a real API server and Job
// controller. In the failing campaign, one pod is evicted and another is deleted.
func TestKubernetesCluster(t *testing.T) {
	dir := userFolder(t)
	node := &kubelet{controlPlane: startControlPlane(t), volume: t.TempDir(), seen: map[string]bool{}, exits: make(chan podExit, 100)}
	shardDir := func(index string) string { return filepath.Join(node.volume, "red", "shards", index) }
	pods := map[string]int{} // number of pods started for the failing campaign, by shard index
	node.started = func(pod kubeObject, process *os.Process) {
		index := completionIndex(pod)
		if pod.Metadata.Labels["job-name"] != "red-shards" {
			return
		}
		if pods[index]++; pods[index] > 1 || index == "0" {
			return
		}
		until(t, "the shard has recorded a run", func() bool {
			_, records, err := fleet.Records(shardDir(index))
			return err == nil && len(records) > 0
		})
		signal := func(s syscall.Signal) {
			if err := process.Signal(s); err != nil {
				t.Fatal(err)
			}
		}
		signal(syscall.SIGSTOP) // keep the pod from finishing during the API call
		if index == "1" {
			node.call(http.MethodPost, podPath(pod)+"/eviction", fmt.Sprintf(`{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": %q}}`, pod.Metadata.Name), nil)
		} else {
			node.call(http.MethodDelete, podPath(pod), "", nil)
		}
		signal(syscall.SIGTERM)
		signal(syscall.SIGCONT)
	}
	failing := []string{"--seeds=60", "--set=target.durability=memory", "--set=about=costs $$5 in $(JOB_COMPLETION_INDEX)"}
	node.apply(pestleIn(t, dir, exitPass, manifestArgs("red", failing...)...))
	node.apply(pestleIn(t, dir, exitPass, manifestArgs("green", "--seeds=6", "--json")...))
	waiting := node.kubectl("wait", "--for=jsonpath={.status.conditions[0].status}=True", "--timeout=4m", "job/red-gate", "job/green-gate")
	if err := waiting.Start(); err != nil {
		t.Fatal(err)
	}

	for name, want := range map[string]string{"green-shards": "Complete", "green-gate": "Complete", "red-gate": "Failed"} {
		if _, end := node.await(name); end != want {
			t.Errorf("the Job %s is %s, want %s", name, end, want)
		}
	}
	if err := waiting.Wait(); err != nil {
		t.Errorf("the documented kubectl wait: %v", err)
	}
	// All three shards fail because they find a violation. The deleted pod counts as a
	// fourth failure; the evicted pod does not count.
	if job, _ := node.await("red-shards"); job.Status.FailedIndexes != "0-2" || job.Status.Failed != 4 {
		t.Errorf("%d failed pods and the failed indexes %q, want 4 and 0-2", job.Status.Failed, job.Status.FailedIndexes)
	}
	if diff := cmp.Diff(map[string]int{"0": 1, "1": 2, "2": 2}, pods); diff != "" {
		t.Errorf("pods of each index (-want +got):\n%s", diff)
	}
	for _, index := range []string{"1", "2"} {
		if c := readCampaign(t, shardDir(index)); c.Throughput.Runs == 0 || c.Throughput.Runs >= c.Runs.Done {
			t.Errorf("the second pod of index %s did %d of %d runs; it should have resumed", index, c.Throughput.Runs, c.Runs.Done)
		}
	}

	pestleIn(t, dir, exitViolation, slices.Concat([]string{"campaign", awkwardFile, "--out=local"}, failing)...)
	local, merged := readCampaign(t, filepath.Join(dir, "local")), readCampaign(t, filepath.Join(node.volume, "red", "merged"))
	if len(local.Findings) == 0 || merged.Runs != local.Runs {
		t.Errorf("the runs are %+v, and locally %+v with %d findings", merged.Runs, local.Runs, len(local.Findings))
	}
	if diff := cmp.Diff(local.Findings, merged.Findings, cmpopts.IgnoreFields(result.Story{}, "Command")); diff != "" {
		t.Errorf("findings (-local +merged):\n%s", diff)
	}
	if decision := mustRead(t, filepath.Join(node.volume, "red", "gate", "gate.json")); !bytes.Contains(decision, []byte(`"rule":"finding"`)) {
		t.Errorf("the gate did not report the finding: %s", decision)
	}
}

func readCampaign(t *testing.T, dir string) result.Campaign {
	t.Helper()
	c, err := result.Read(dir)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// TestKubernetesPods runs the manifest's containers as processes, without a cluster.
func TestKubernetesPods(t *testing.T) {
	testsize.Slow(t)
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
