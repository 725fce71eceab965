package compose

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"pestle/antithesis"
)

// The image of a run is also used for the brokers, so its only symlink is the command that
// stops faults.
func TestRunImageLinks(t *testing.T) {
	program := filepath.Join(t.TempDir(), "pestle")
	if err := os.WriteFile(program, []byte("a program"), 0o700); err != nil {
		t.Fatal(err)
	}
	var image bytes.Buffer
	if err := writeImage(&image, program); err != nil {
		t.Fatal(err)
	}
	links := map[string]string{}
	for archive := tar.NewReader(&image); ; {
		h, err := archive.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		if h.Typeflag == tar.TypeSymlink {
			links["/"+h.Name] = h.Linkname
		}
	}
	if want := map[string]string{stopFaultsPath: programPath}; !maps.Equal(links, want) {
		t.Errorf("links %q, want %q", links, want)
	}
}

// The Antithesis test template, a directory that the Dockerfile copies, has one script for
// each test command.
func TestStaticTemplateHasEveryCommand(t *testing.T) {
	const dir = "image/opt/antithesis/test/v1/pestle"
	want, found := map[string]string{}, map[string]string{}
	for _, c := range antithesis.Commands() {
		want[c.Name] = "#!/pestle antithesis\n"
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		found[e.Name()] = readRepositoryFile(t, filepath.Join("compose", dir, e.Name()))
	}
	if !maps.Equal(found, want) {
		t.Errorf("scripts %q, want %q", found, want)
	}
}

func readRepositoryFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("..", name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// dockerfileStages returns the instructions of each stage, including inherited
// ones, and the name of the default stage.
func dockerfileStages(t *testing.T) (stages map[string][]string, last string) {
	t.Helper()
	stages = map[string][]string{}
	for line := range strings.Lines(readRepositoryFile(t, "Dockerfile")) {
		switch words := strings.Fields(line); {
		case len(words) == 0 || words[0] == "#":
		case words[0] == "FROM":
			last = words[len(words)-1]
			stages[last] = slices.Clone(stages[words[1]])
		default:
			stages[last] = append(stages[last], strings.Join(words, " "))
		}
	}
	return stages, last
}

func hasTemplate(stage []string) bool { return slices.Contains(stage, "COPY compose/image/opt/ /opt/") }

func TestStaticTemplateIsOnlyInWorkloadImages(t *testing.T) {
	stages, last := dockerfileStages(t)
	for name, want := range map[string]bool{"prebuilt": false, "source": false, "prebuilt-workload": true, "source-workload": true} {
		if len(stages[name]) == 0 || hasTemplate(stages[name]) != want {
			t.Errorf("stage %s must exist, with the test template: %v; it is %q", name, want, stages[name])
		}
	}
	if last != "source" {
		t.Errorf("the default stage is %s, want source", last)
	}
}

// A published port does not reach a server on the container's loopback.
func TestStaticImagesListenOnEveryInterface(t *testing.T) {
	stages, _ := dockerfileStages(t)
	for _, name := range []string{"prebuilt", "source"} {
		if !slices.Contains(stages[name], "ENV PESTLE_DEFAULT_HOST=0.0.0.0") {
			t.Errorf("stage %s does not set the default host: %q", name, stages[name])
		}
	}
}

// In the compose file of the Antithesis guide, only the workload's image contains the test
// template.
func TestStaticDocumentedAntithesisImages(t *testing.T) {
	stages, _ := dockerfileStages(t)
	guide := readRepositoryFile(t, "docs/guides/other-tools.md")
	stageOf := map[string]string{}
	for _, build := range regexp.MustCompile(`docker build --target (\S+) -t (\S+)`).FindAllStringSubmatch(guide, -1) {
		stageOf[build[2]] = build[1]
	}
	block := readRepositoryFile(t, "docs/examples/antithesis/compose.yaml")
	var file struct {
		Services map[string]struct{ Image string }
	}
	if err := yaml.Unmarshal([]byte(block), &file); err != nil || len(file.Services) < 2 {
		t.Fatalf("the compose file has the services %v, error %v", file.Services, err)
	}
	for name, service := range file.Services {
		stage := stages[stageOf[service.Image]]
		if want := name == "workload"; len(stage) == 0 || hasTemplate(stage) != want {
			t.Errorf("%s uses the image %s, which the guide must build with the test template: %v", name, service.Image, want)
		}
	}
}

// The Dockerfile must declare TARGETARCH without a default, which would override the value
// that BuildKit takes from --platform.
func TestStaticDockerfileTakesTheTargetArchitecture(t *testing.T) {
	stages, _ := dockerfileStages(t)
	for _, want := range []string{"ARG TARGETARCH", "COPY --from=programs /${IMAGE_TARGET}/bin/pestle-linux-${TARGETARCH:-amd64} /pestle"} {
		if !slices.Contains(stages["prebuilt"], want) {
			t.Errorf("the prebuilt stage lacks %q: %q", want, stages["prebuilt"])
		}
	}
}
