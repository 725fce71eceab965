package antithesis

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"
)

// These tests check the rules that Antithesis publishes in the repositories antithesishq/snouty
// (commit 2ebeb86) and antithesishq/antithesis-skills (commit 6a6b566).

func hasAnyPrefix(name string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(name, p) })
}

func TestStaticTemplateFollowsThePlatformsRules(t *testing.T) {
	paths, err := filepath.Glob("../compose/image/opt/antithesis/test/v1/*/*")
	if err != nil {
		t.Fatal(err)
	}
	scheduled := []string{"parallel_driver_", "serial_driver_", "singleton_driver_", "anytime_"}
	if !slices.ContainsFunc(paths, func(path string) bool { return hasAnyPrefix(filepath.Base(path), scheduled...) }) {
		t.Errorf("the platform can schedule none of %q by itself", paths)
	}
	for _, path := range paths {
		name := filepath.Base(path)
		if !hasAnyPrefix(name, scheduled...) && !hasAnyPrefix(name, "first_", "eventually_", "finally_") {
			t.Errorf("%s has no prefix that the platform knows", name)
		}
		info, err := os.Lstat(path)
		if err != nil {
			t.Fatal(err)
		}
		if !info.Mode().IsRegular() {
			t.Errorf("%s is no regular file; the validator reads a copy of the folder, where a link into the image is broken", name)
			continue
		}
		if info.Mode()&0o100 == 0 {
			t.Errorf("%s is not executable", name)
		}
		if content, err := os.ReadFile(path); err != nil || !strings.HasPrefix(string(content), "#!/") {
			t.Errorf("%s names no interpreter (error: %v)", name, err)
		}
	}
}

func TestStaticComposeFileFollowsThePlatformsRules(t *testing.T) {
	text, err := os.ReadFile("../docs/examples/antithesis/compose.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var file struct {
		Name     string
		Networks map[string]struct{ Internal bool }
		Services map[string]struct {
			Image, Hostname, Platform string
			ContainerName             string `yaml:"container_name"`
			PullPolicy                string `yaml:"pull_policy"`
			Init                      bool
			Logging                   any
			Command                   []string
			Environment               map[string]string
			DependsOn                 map[string]struct{ Condition string } `yaml:"depends_on"`
		}
	}
	if err := yaml.Unmarshal(text, &file); err != nil {
		t.Fatal(err)
	}
	check := func(subject, rule string, holds bool) {
		if !holds {
			t.Errorf("%s must %s", subject, rule)
		}
	}
	check("the file", "name the project", file.Name != "")
	check("the file", "take no variable from the shell", !strings.Contains(string(text), "$"))
	for name, network := range file.Networks {
		check(name, "not be internal", !network.Internal)
	}
	signalsSetup := false
	for name, s := range file.Services {
		check(name, "have an image that is named after the project", strings.HasPrefix(s.Image, file.Name))
		check(name, "have a container name", s.ContainerName != "")
		check(name, "have its container name as host name", s.Hostname == s.ContainerName)
		check(name, "have a host name without underscores", !strings.Contains(s.Hostname, "_"))
		check(name, "run on linux/amd64", s.Platform == "linux/amd64")
		check(name, "run under an init process", s.Init)
		check(name, "turn colours off", s.Environment["NO_COLOR"] == "1")
		check(name, "keep the default logging", s.Logging == nil)
		check(name, "have no pull policy", s.PullPolicy == "")
		for other, dependency := range s.DependsOn {
			check(name, "wait until "+other+" is healthy", dependency.Condition == "service_healthy")
		}
		signalsSetup = signalsSetup || slices.Equal(s.Command, []string{"antithesis", "setup"})
	}
	check("some service", "signal that setup is complete", signalsSetup)
}
