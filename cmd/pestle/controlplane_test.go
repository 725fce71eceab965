package main

import (
	"bytes"
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"pestle/internal/testport"
)

// kubernetesVariable is the environment variable that names the directory with etcd,
// kube-apiserver, kube-controller-manager and kubectl.
const kubernetesVariable = "PESTLE_TEST_KUBERNETES"

// controlPlane is a real API server and Job controller on the loopback address.
type controlPlane struct {
	t             *testing.T
	programs, dir string
	url, token    string
	client        *http.Client
}

const testNamespace = "/namespaces/chaos"

func startControlPlane(t *testing.T) *controlPlane {
	programs := os.Getenv(kubernetesVariable)
	if programs == "" {
		t.Skipf("set %s to the folder with Kubernetes' programs", kubernetesVariable)
	}
	for _, name := range []string{"etcd", "kube-apiserver", "kube-controller-manager", "kubectl"} {
		if _, err := exec.LookPath(filepath.Join(programs, name)); err != nil {
			t.Fatalf("%s: %v", kubernetesVariable, err)
		}
	}
	port := strings.TrimPrefix(testport.Address(t), "127.0.0.1:")
	etcd, peer := "http://"+testport.Address(t), "http://"+testport.Address(t)
	c := &controlPlane{t: t, programs: programs, dir: t.TempDir(), url: "https://127.0.0.1:" + port, token: rand.Text()}
	c.writeCredentials()
	c.start("etcd", "--data-dir=etcd", "--listen-client-urls="+etcd, "--advertise-client-urls="+etcd,
		"--listen-peer-urls="+peer, "--initial-advertise-peer-urls="+peer, "--initial-cluster=default="+peer)
	c.start("kube-apiserver", "--etcd-servers="+etcd, "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--secure-port="+port,
		"--endpoint-reconciler-type=none", "--cert-dir=.", "--token-auth-file=tokens.csv", "--authorization-mode=RBAC",
		"--service-account-issuer="+c.url, "--service-account-key-file=sa.key", "--service-account-signing-key-file=sa.key",
		"--service-cluster-ip-range=127.0.64.128/25", "--disable-admission-plugins=ServiceAccount")
	eventually(t, "the API server is ready", func() bool {
		certificates, err := os.ReadFile(filepath.Join(c.dir, "apiserver.crt"))
		roots := x509.NewCertPool()
		c.client = &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}
		return err == nil && roots.AppendCertsFromPEM(certificates) && c.try(http.MethodGet, "/readyz", "", nil) == nil
	})
	c.start("kube-controller-manager", "--kubeconfig=kubeconfig", "--secure-port=0", "--leader-elect=false", "--controllers=job")
	c.call(http.MethodPost, "/api/v1/namespaces", `{"metadata": {"name": "chaos", "labels": {"pod-security.kubernetes.io/enforce": "restricted"}}}`, nil)
	return c
}

// eventually polls a real server until a condition holds.
func eventually(t *testing.T, what string, done func() bool) {
	t.Helper()
	deadline := time.Now().Add(4 * time.Minute)
	for ticks := time.Tick(200 * time.Millisecond); !done(); <-ticks {
		if time.Now().After(deadline) {
			t.Fatalf("gave up waiting until %s", what)
		}
	}
}

func (c *controlPlane) writeCredentials() {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		c.t.Fatal(err)
	}
	der, err := x509.MarshalECPrivateKey(key)
	if err != nil {
		c.t.Fatal(err)
	}
	mustWrite(c.t, filepath.Join(c.dir, "sa.key"), string(pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: der})))
	mustWrite(c.t, filepath.Join(c.dir, "tokens.csv"), c.token+",admin,1,system:masters\n")
	mustWrite(c.t, filepath.Join(c.dir, "kubeconfig"), fmt.Sprintf(`apiVersion: v1
kind: Config
clusters: [{name: test, cluster: {server: %q, certificate-authority: apiserver.crt}}]
users: [{name: test, user: {token: %q}}]
contexts: [{name: test, context: {cluster: test, user: test, namespace: chaos}}]
current-context: test
`, c.url, c.token))
}

// start runs a server until the test ends, and shows the end of its log if the test failed.
func (c *controlPlane) start(name string, args ...string) {
	var log bytes.Buffer
	cmd := exec.CommandContext(c.t.Context(), filepath.Join(c.programs, name), args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = c.dir, &log, &log
	if err := cmd.Start(); err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() {
		if err := cmd.Wait(); c.t.Failed() {
			c.t.Logf("%s (%v):\n%s", name, err, log.Bytes()[max(0, log.Len()-1500):])
		}
	})
}

func (c *controlPlane) kubectl(args ...string) *exec.Cmd {
	cmd := exec.CommandContext(c.t.Context(), filepath.Join(c.programs, "kubectl"), append([]string{"--kubeconfig=kubeconfig", "--cache-dir=cache"}, args...)...)
	cmd.Dir = c.dir
	return cmd
}

func (c *controlPlane) apply(manifest []byte) {
	cmd := c.kubectl("apply", "--validate=strict", "--warnings-as-errors", "-f", "-")
	cmd.Stdin = bytes.NewReader(manifest)
	if output, err := cmd.CombinedOutput(); err != nil {
		c.t.Fatalf("kubectl apply: %v\n%s\n%s", err, output, manifest)
	}
}

func (c *controlPlane) call(method, path, body string, answer any) {
	c.t.Helper()
	if err := c.try(method, path, body, answer); err != nil {
		c.t.Fatal(err)
	}
}

func (c *controlPlane) try(method, path, body string, answer any) error {
	request, err := http.NewRequestWithContext(c.t.Context(), method, c.url+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+c.token)
	request.Header.Set("Content-Type", cmp.Or(map[string]string{http.MethodPatch: "application/strategic-merge-patch+json"}[method], "application/json"))
	response, err := c.client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	switch {
	case err != nil || response.StatusCode >= http.StatusMultipleChoices:
		return fmt.Errorf("%s %s: %s %s (%v)", method, path, response.Status, text, err) //nolint:errorlint // err may be nil
	case answer != nil:
		return json.Unmarshal(text, answer)
	}
	return nil
}

// kubeObject has the fields of ConfigMaps, Jobs and Pods that the tests read.
type kubeObject struct {
	Metadata struct {
		Name        string
		Labels      map[string]string
		Annotations map[string]string
	}
	Data       map[string]string
	BinaryData map[string][]byte
	Spec       struct {
		podSpec
		Template struct{ Spec podSpec }
	}
	Status struct {
		Failed        int
		FailedIndexes string
		Conditions    []struct{ Type, Status string }
	}
}

type podSpec struct {
	Containers []struct {
		Name, WorkingDir string
		Args             []string
		VolumeMounts     []struct{ Name, MountPath string }
	}
	Volumes []struct {
		Name      string
		ConfigMap *struct {
			Name  string
			Items []struct{ Key, Path string }
		}
	}
}

// command returns a local process that emulates the pod's container. Local directories
// replace its mounts; volume is the directory for the persistent volume claim.
func (p podSpec) command(t *testing.T, index, volume string, configMap func(name string) kubeObject) *exec.Cmd {
	container, folders := p.Containers[0], map[string]string{}
	for _, v := range p.Volumes {
		if folders[v.Name] = volume; v.ConfigMap == nil {
			continue
		}
		folders[v.Name] = t.TempDir()
		files := configMap(v.ConfigMap.Name)
		for _, item := range v.ConfigMap.Items {
			mustWrite(t, filepath.Join(folders[v.Name], item.Path), files.Data[item.Key]+string(files.BinaryData[item.Key]))
		}
	}
	cmd := exec.CommandContext(t.Context(), "pestle")
	cmd.Dir = t.TempDir()
	for _, arg := range container.Args {
		// This is how the kubelet expands arguments.
		arg = regexp.MustCompile(`\$\$|\$\(JOB_COMPLETION_INDEX\)`).ReplaceAllStringFunc(arg, func(found string) string {
			return cmp.Or(map[string]string{"$$": "$"}[found], index)
		})
		for _, mount := range container.VolumeMounts {
			arg = strings.Replace(arg, "="+mount.MountPath+"/", "="+folders[mount.Name]+"/", 1)
			if mount.MountPath == container.WorkingDir {
				cmd.Dir = folders[mount.Name]
			}
		}
		cmd.Args = append(cmd.Args, arg)
	}
	return cmd
}

// kubelet stands in for a node: it binds pods to itself and runs them as processes.
type kubelet struct {
	*controlPlane
	volume  string
	started func(pod kubeObject, process *os.Process) // called for each pod that starts
	seen    map[string]bool
	exits   chan podExit
}

type podExit struct {
	pod    kubeObject
	code   int
	output string
}

// sync starts new pods and reports exited pods to the API server.
func (n *kubelet) sync() {
	var pods struct{ Items []kubeObject }
	n.call(http.MethodGet, "/api/v1"+testNamespace+"/pods", "", &pods)
	for _, pod := range pods.Items {
		if !n.seen[pod.Metadata.Name] {
			n.seen[pod.Metadata.Name] = true
			n.run(pod)
		}
	}
	for len(n.exits) > 0 {
		exit, phase := <-n.exits, "Failed"
		if exit.code == 0 {
			phase = "Succeeded"
		}
		n.t.Logf("%s exited with %d:\n%s", exit.pod.Metadata.Name, exit.code, exit.output[max(0, len(exit.output)-400):])
		n.call(http.MethodPatch, podPath(exit.pod)+"/status", fmt.Sprintf(
			`{"status": {"phase": %q, "containerStatuses": [{"name": %q, "image": "pestle", "state": {"terminated": {"exitCode": %d, "finishedAt": %q}}}]}}`,
			phase, exit.pod.Spec.Containers[0].Name, exit.code, time.Now().UTC().Format(time.RFC3339)), nil)
	}
}

func podPath(pod kubeObject) string { return "/api/v1" + testNamespace + "/pods/" + pod.Metadata.Name }

func completionIndex(pod kubeObject) string {
	return pod.Metadata.Annotations["batch.kubernetes.io/job-completion-index"]
}

func (n *kubelet) run(pod kubeObject) {
	n.call(http.MethodPost, podPath(pod)+"/binding", fmt.Sprintf(`{"metadata": {"name": %q}, "target": {"kind": "Node", "name": "node"}}`, pod.Metadata.Name), nil)
	n.call(http.MethodPatch, podPath(pod)+"/status", `{"status": {"phase": "Running"}}`, nil)
	cmd := pod.Spec.command(n.t, completionIndex(pod), n.volume, func(name string) (files kubeObject) {
		n.call(http.MethodGet, "/api/v1"+testNamespace+"/configmaps/"+name, "", &files)
		return files
	})
	var output bytes.Buffer
	cmd.Stdout, cmd.Stderr = &output, &output
	if err := cmd.Start(); err != nil {
		n.t.Fatal(err)
	}
	go func() {
		_ = cmd.Wait() // the exit code is reported below
		n.exits <- podExit{pod, cmd.ProcessState.ExitCode(), output.String()}
	}()
	n.started(pod, cmd.Process)
}

// await acts as the kubelet until the named Job has finished, and returns the Job and its
// final condition, "Complete" or "Failed".
func (n *kubelet) await(name string) (job kubeObject, end string) {
	eventually(n.t, "the Job "+name+" has ended", func() bool {
		n.sync()
		n.call(http.MethodGet, "/apis/batch/v1"+testNamespace+"/jobs/"+name, "", &job)
		for _, c := range job.Status.Conditions {
			if c.Status == "True" && (c.Type == "Complete" || c.Type == "Failed") {
				end = c.Type
			}
		}
		return end != ""
	})
	return job, end
}
