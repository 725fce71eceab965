package main

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v4"

	"pestle/internal/rundir"
	"pestle/internal/testsize"
	"pestle/scenarios"
	"pestle/systems/target"
)

// installVariable names an environment variable. If it is 1, the CI pipelines under test
// clone and build this repository's last commit. Otherwise they clone an empty repository,
// and a fake "go build" yields the test binary.
const installVariable = "PESTLE_TEST_INSTALL"

// TestDocumentedPipelines executes the CI examples of the docs in a repository that
// holds only a scenario and the documented policy.
func TestDocumentedPipelines(t *testing.T) {
	testsize.Full(t)
	workspace := filepath.Join(t.TempDir(), "workspace") // shared by all jobs, so that Go's build cache is reused
	for _, page := range []string{"ci", "sharding"} {
		text := string(mustRead(t, filepath.Join("..", "..", "docs", "guides", page+".md")))
		for service, execute := range map[string]func(*ciRunner, string) bool{"GitHub Actions": (*ciRunner).gitHub, "GitLab": (*ciRunner).gitLab} {
			pipeline := regexp.MustCompile(`--seeds \d\d+`).ReplaceAllString(examplePipeline(t, page, service), "--seeds 4")
			for durability, want := range map[string]string{"fsync": "green", "memory": "red"} {
				t.Run(page+"/"+service+"/"+want, func(t *testing.T) {
					r := newCIRunner(t, workspace, os.Getenv(installVariable) == "1")
					policy := policySeeds.ReplaceAllString(yamlAfter(t, text, "## Pipelines\n"), "seeds: 1")
					policy = strings.Replace(policy, "hazards: all", "hazards: [node-crash]", 1) // the scenario only kills
					mustWrite(t, filepath.Join(r.repository, "gate.yaml"), policy)
					// With a 55% fault probability, only the last seed, and so only one
					// shard, can lose messages.
					scenario := strings.Replace(tinyScenario, "target: broker,", "target: broker, chance: 55%,", 1)
					mustWrite(t, filepath.Join(r.repository, "scenarios", "tiny.yaml"), scenario+"target: {durability: "+durability+"}\n")
					if green := execute(r, pipeline); green != (want == "green") {
						t.Fatalf("the pipeline is not %s:\n%s", want, &r.log)
					}
					// The gate's summary is kept as an artifact whether the decision is
					// green or red.
					summary := string(mustRead(t, filepath.Join(r.artifacts, "results", "gate", "summary.md")))
					if !strings.Contains(summary, "Pestle: "+want) || !strings.Contains(summary, "4 runs") || want == "red" && !strings.Contains(summary, "no-data-loss") {
						t.Errorf("want a %s decision over 4 runs, got:\n%s", want, summary)
					}
				})
			}
		}
	}
}

func TestAPullRequestRunsOneSeedWithTheCachedBinary(t *testing.T) {
	testsize.Full(t)
	text := string(mustRead(t, filepath.Join("..", "..", "docs", "guides", "ci.md")))
	policy := yamlAfter(t, text, "<!-- policy: gate-one-seed.yaml -->\n")
	for service, execute := range map[string]func(*ciRunner, string) bool{"GitHub Actions": (*ciRunner).gitHub, "GitLab": (*ciRunner).gitLab} {
		r := newCIRunner(t, filepath.Join(t.TempDir(), "workspace"), false)
		r.isPullRequest = true
		mustWrite(t, filepath.Join(r.repository, "gate-one-seed.yaml"), policy)
		for _, durability := range []string{"fsync", "memory"} {
			mustWrite(t, filepath.Join(r.repository, "scenarios", "tiny.yaml"), tinyScenario+"target: {durability: "+durability+"}\n")
			if green := execute(r, examplePipeline(t, "ci", service)); green != (durability == "fsync") {
				t.Fatalf("%s: with %s, green is %v:\n%s", service, durability, green, &r.log)
			}
			wantAll(t, service, string(mustRead(t, filepath.Join(r.artifacts, "results", "gate", "summary.md"))), "(1 run)")
		}
		if builds := strings.Count(r.log.String(), fakeBuildOutput); builds != 1 {
			t.Errorf("%s: two jobs built Pestle %d times:\n%s", service, builds, &r.log)
		}
	}
}

const fakeBuildOutput = "pretending to build"

var policySeeds = regexp.MustCompile(`seeds: (\d+)`)

// Each CI example ends within its hour, with enough runs for its policy, even with the slowest
// scenario that pestle init writes.
func TestDocumentedPipelinesFitTheirTimeLimit(t *testing.T) {
	const startAndDrain, buildAndGate = 30 * time.Second, 10 * time.Minute
	var perRun time.Duration
	for _, kind := range target.Kinds() {
		text, err := scenarios.Draft(kind.Name, "mine")
		if err != nil {
			t.Fatal(err)
		}
		s, err := scenarios.Parse("mine.yaml", text, nil)
		if err != nil {
			t.Fatal(err)
		}
		plan, err := scenarios.Expand(s, 1)
		if err != nil {
			t.Fatal(err)
		}
		perRun = max(perRun, time.Duration(plan.Phases.Chaos)+startAndDrain)
	}
	for page, shards := range map[string]int{"ci": 1, "sharding": 4} {
		text := string(mustRead(t, filepath.Join("..", "..", "docs", "guides", page+".md")))
		minimum, _ := strconv.Atoi(policySeeds.FindStringSubmatch(yamlAfter(t, text, "## Pipelines\n"))[1])
		for _, service := range []string{"GitHub Actions", "GitLab"} {
			flags := regexp.MustCompile(`--seeds (\d+) --budget (\w+)`).FindStringSubmatch(examplePipeline(t, page, service))
			if flags == nil {
				t.Fatalf("%s, %s: the campaign has no budget", page, service)
			}
			seeds, _ := strconv.Atoi(flags[1])
			budget, _ := time.ParseDuration(flags[2])
			runs := min(seeds, shards*int(budget/perRun))
			if budget+buildAndGate > time.Hour || runs < minimum || shards > 1 && runs < seeds {
				t.Errorf("%s, %s: %d of %d seeds fit into %v at %v each, and the policy needs %d", page, service, runs, seeds, budget, perRun, minimum)
			}
		}
	}
}

func TestStaticDocumentedPipelinesUploadNoSecrets(t *testing.T) {
	for _, page := range []string{"ci", "sharding"} {
		for line := range strings.Lines(examplePipeline(t, page, "GitHub Actions")) {
			if strings.Contains(line, "czf ") && !strings.Contains(line, " --exclude="+rundir.SecretsName+" --exclude="+rundir.DataDir+" ") {
				t.Errorf("%s: the archive would have the secrets: %s", page, line)
			}
		}
		var jobs map[string]yaml.Node
		if err := yaml.Unmarshal([]byte(examplePipeline(t, page, "GitLab")), &jobs); err != nil {
			t.Fatal(err)
		}
		for name, node := range jobs {
			var job gitLabJob
			hasRuns := node.Decode(&job) == nil && strings.Contains(strings.Join(job.Script, " "), " --out ")
			if hasRuns && !slices.Equal(job.Artifacts.Exclude, []string{"**/" + rundir.SecretsName, "**/" + rundir.DataDir + "/**/*"}) {
				t.Errorf("%s: the job %s would upload the secrets", page, name)
			}
		}
	}
}

// tinyScenario passes, and loses messages with target.durability=memory.
const tinyScenario = `name: tiny
worlds: [sim]
workload:
  producers: {count: 1, rate: 50/s, pending: 4}
  payload: 100..200
  send: {timeout: 400ms, tries: 4, backoff: 50ms}
  channels:
    - {name: ordered, consumers: 1, in_flight: 1}
  msg_timeout: 2s
phases: {warm_up: {acks: 10, within: 60s}, chaos: 2s, recovery: 30s, drain: 60s}
faults:
  - {name: absence, kind: kill, target: consumer-ordered, for: 500ms}
  - {kind: kill, target: broker, for: 100ms, after: {fault: absence, delay: 300ms}}
properties: [no-data-corruption, no-phantom-messages, no-data-loss]
`

// examplePipeline returns the pipeline for a CI service that a page links to.
func examplePipeline(t *testing.T, page, service string) string {
	t.Helper()
	prefix := map[string]string{"sharding": "sharded-"}[page]
	name := map[string]string{"GitHub Actions": "github.yml", "GitLab": "gitlab.yml"}[service]
	return string(mustRead(t, filepath.Join("..", "..", "docs", "examples", "pipelines", prefix+name)))
}

// yamlAfter returns the first YAML block after a line of a page.
func yamlAfter(t *testing.T, page, line string) string {
	t.Helper()
	_, rest, _ := strings.Cut(page, line)
	_, rest, _ = strings.Cut(rest, "```yaml\n")
	block, _, ok := strings.Cut(rest, "```\n")
	if !ok {
		t.Fatalf("there is no YAML block after %q", line)
	}
	return block
}

func mustRead(t *testing.T, path string) []byte {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func mustWrite(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// ciRunner emulates as much of a CI service as the examples use. Every job starts in an
// empty workspace, and only artifacts get from one job to the next.
type ciRunner struct {
	t                                *testing.T
	workspace, repository, artifacts string
	source                           string // git URL of Pestle
	path                             string // PATH of the jobs
	cache                            string // holds the files that the service keeps from one pipeline to the next
	isPullRequest                    bool   // otherwise the schedule has started the pipeline
	log                              strings.Builder
}

func newCIRunner(t *testing.T, workspace string, install bool) *ciRunner {
	r := &ciRunner{t: t, workspace: workspace, repository: t.TempDir(), artifacts: t.TempDir(), cache: t.TempDir(), path: os.Getenv("PATH")}
	source, err := filepath.Abs(filepath.Join("..", ".."))
	r.check(err)
	if !install {
		source = t.TempDir()
		mustWrite(t, filepath.Join(source, "go.mod"), "module pestle\n")
		mustWrite(t, filepath.Join(source, "go"), `#!/bin/sh -e
test "$1 $2 $4 $6" = "build -C -o ./cmd/pestle"
cd "$3"
test -e go.mod
echo `+fakeBuildOutput+`
printf '#!/bin/sh\nexec pestle "$@"\n' > "$5"
chmod +x "$5"
`)
		r.path = source + string(os.PathListSeparator) + r.path
		r.startJob()
		if !r.shell(`cd "$SOURCE"; chmod +x go; git init -q; git add go.mod
			git -c user.name=test -c user.email=test@example.com -c commit.gpgsign=false commit -qm empty`, map[string]string{"SOURCE": source}) {
			t.Fatal(&r.log)
		}
	}
	r.source = "file://" + source
	return r
}

func (r *ciRunner) check(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *ciRunner) startJob() {
	r.check(os.RemoveAll(r.workspace))
	r.check(os.Mkdir(r.workspace, 0o755))
}

// shell runs a script in the workspace, and reports whether it succeeded.
func (r *ciRunner) shell(script string, variables map[string]string) bool {
	cmd := exec.CommandContext(r.t.Context(), "bash", "-e", "-c", script)
	cmd.Dir, cmd.Env = r.workspace, append(os.Environ(), "GOFLAGS=", "PATH="+r.path,
		"GITHUB_SHA=0a1b2c3", "CI_COMMIT_SHA=0a1b2c3", "GITHUB_RUN_NUMBER=0", "CI_PIPELINE_IID=0")
	for name, value := range variables {
		cmd.Env = append(cmd.Env, name+"="+value)
	}
	output, err := cmd.CombinedOutput()
	fmt.Fprintf(&r.log, "$ %s\n%s(error: %v)\n", script, output, err)
	return err == nil
}

// copy copies a file or a tree, keeping only the permissions in mask. Like a CI service
// collecting artifacts, it ignores a missing source.
func (r *ciRunner) copy(from, to string, mask fs.FileMode) {
	if _, err := os.Stat(from); err != nil {
		return
	}
	r.check(filepath.Walk(from, func(path string, info fs.FileInfo, err error) error {
		if err != nil || info.IsDir() {
			return err
		}
		target := to + strings.TrimPrefix(path, from)
		mustWrite(r.t, target, string(mustRead(r.t, path)))
		return os.Chmod(target, info.Mode()&mask)
	}))
}

// copyAll copies some paths from one directory to another.
func (r *ciRunner) copyAll(from, to string, paths []string) {
	for _, path := range paths {
		r.copy(filepath.Join(from, path), filepath.Join(to, path), 0o777)
	}
}

type gitHubJob struct {
	Needs, If string
	Strategy  struct{ Matrix map[string][]int }
	Steps     []struct {
		Uses, Run, If string
		With          map[string]string
	}
}

// gitHub executes a workflow, and reports whether all its jobs succeeded.
func (r *ciRunner) gitHub(text string) bool {
	var workflow struct {
		Env  map[string]string
		Jobs map[string]gitHubJob
	}
	r.check(yaml.Unmarshal([]byte(strings.ReplaceAll(text, "${{ vars.PESTLE_REPOSITORY }}", r.source)), &workflow))
	workflow.Env["GITHUB_STEP_SUMMARY"] = filepath.Join(r.t.TempDir(), "summary")
	succeeded := map[string]bool{"": true}
	var execute func(name string) bool
	execute = func(name string) bool {
		if ok, done := succeeded[name]; done {
			return ok
		}
		job, known := workflow.Jobs[name]
		if !known {
			r.t.Fatalf("there is no job %s", name)
		}
		ok := execute(job.Needs) || job.If == "always()"
		if ok && job.Strategy.Matrix == nil {
			ok = r.gitHubSteps(job, workflow.Env, strings.NewReplacer())
		} else if ok {
			for key, values := range job.Strategy.Matrix {
				for _, value := range values {
					ok = r.gitHubSteps(job, workflow.Env, strings.NewReplacer("${{ matrix."+key+" }}", strconv.Itoa(value))) && ok
				}
			}
		}
		succeeded[name] = ok
		return ok
	}
	for name := range workflow.Jobs {
		execute(name)
	}
	return !slices.Contains(slices.Collect(maps.Values(succeeded)), false)
}

func (r *ciRunner) gitHubSteps(job gitHubJob, env map[string]string, matrix *strings.Replacer) bool {
	r.startJob()
	ok := true
	for _, step := range job.Steps {
		event, dependsOnEvent := strings.CutPrefix(step.If, "github.event_name == ")
		if !ok && step.If != "always()" || dependsOnEvent && (event == "'pull_request'") != r.isPullRequest {
			continue
		}
		with := func(key string) string { return matrix.Replace(step.With[key]) }
		switch action, _, _ := strings.Cut(step.Uses, "@"); action {
		case "":
			ok = r.shell(matrix.Replace(step.Run), env) && ok
		case "actions/checkout":
			r.startJob() // this empties the workspace
			r.copy(r.repository, r.workspace, 0o777)
		case "actions/setup-go", "github/codeql-action/upload-sarif":
			mustRead(r.t, filepath.Join(r.workspace, with("go-version-file")+with("sarif_file")))
		case "actions/cache":
			paths := strings.Fields(with("path"))
			r.copyAll(r.cache, r.workspace, paths)
			defer r.copyAll(r.workspace, r.cache, paths)
		case "actions/upload-artifact":
			r.upload(with("name"), strings.Fields(with("path")))
		case "actions/download-artifact":
			found, err := filepath.Glob(filepath.Join(r.artifacts, with("name")+with("pattern")))
			r.check(err)
			for _, artifact := range found {
				to := filepath.Join(r.workspace, with("path"))
				if len(found) > 1 && with("merge-multiple") != "true" {
					to = filepath.Join(to, filepath.Base(artifact))
				}
				r.copy(artifact, to, 0o666)
			}
		default:
			r.t.Fatalf("the action %s is not emulated", step.Uses)
		}
	}
	return ok
}

// upload stores paths as GitHub does: a single directory is the artifact's root.
func (r *ciRunner) upload(name string, paths []string) {
	for _, path := range paths {
		from, to := filepath.Join(r.workspace, path), filepath.Join(r.artifacts, name)
		if info, err := os.Stat(from); err == nil && info.IsDir() && path != "gate" {
			r.t.Errorf("%s must be packed, because GitHub refuses a colon in the name of a broker's file", path)
		}
		if info, err := os.Stat(from); len(paths) > 1 || err == nil && !info.IsDir() {
			to = filepath.Join(to, path)
		}
		r.copy(from, to, 0o666)
	}
}

type gitLabJob struct {
	Stage     string
	Parallel  int
	Script    []string
	Before    []string `yaml:"before_script"`
	Rules     []struct{ If string }
	Cache     struct{ Paths []string }
	Artifacts struct {
		When    string
		Paths   []string
		Exclude []string
	}
}

// gitLab executes a pipeline stage by stage, and reports whether all its jobs succeeded.
func (r *ciRunner) gitLab(text string) bool {
	var settings struct {
		Stages    []string
		Variables map[string]string
	}
	var jobs map[string]yaml.Node
	r.check(yaml.Unmarshal([]byte(text), &settings))
	r.check(yaml.Unmarshal([]byte(text), &jobs))
	settings.Variables["PESTLE_REPOSITORY"] = r.source
	for _, stage := range append(settings.Stages, "") {
		earlier, ok := r.t.TempDir(), true
		r.copy(filepath.Join(r.artifacts, "results"), earlier, 0o777)
		for name, source := range jobs {
			if slices.Contains([]string{"stages", "default", "variables"}, name) || strings.HasPrefix(name, ".") {
				continue
			}
			var job gitLabJob
			r.check(source.Decode(&job))
			if len(job.Rules) > 0 && strings.Contains(job.Rules[0].If, `"merge_request_event"`) != r.isPullRequest {
				continue
			}
			for index := 1; job.Stage == stage && index <= max(job.Parallel, 1); index++ {
				settings.Variables["CI_NODE_INDEX"], settings.Variables["CI_NODE_TOTAL"] = strconv.Itoa(index), strconv.Itoa(job.Parallel)
				ok = r.gitLabScript(job, settings.Variables, earlier) && ok
			}
		}
		if !ok {
			return false
		}
	}
	return true
}

// gitLabScript runs one job on top of the artifacts of the earlier stages.
func (r *ciRunner) gitLabScript(job gitLabJob, variables map[string]string, earlier string) bool {
	r.startJob()
	r.copy(r.repository, r.workspace, 0o777)
	r.copy(earlier, r.workspace, 0o777)
	r.copyAll(r.cache, r.workspace, job.Cache.Paths)
	ok := r.shell(strings.Join(slices.Concat(job.Before, job.Script), "\n"), variables)
	r.copyAll(r.workspace, r.cache, job.Cache.Paths)
	for _, path := range job.Artifacts.Paths {
		if path = os.Expand(path, func(name string) string { return variables[name] }); ok || job.Artifacts.When == "always" {
			r.copy(filepath.Join(r.workspace, path), filepath.Join(r.artifacts, "results", path), 0o777)
		}
	}
	return ok
}
