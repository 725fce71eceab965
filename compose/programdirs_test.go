package compose

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pestle/systems"
)

// A broker binary, JDK or Kafka installed below the home directory is mounted read-only.
// The rest of the home directory is not mounted.
func TestMountsBelowHome(t *testing.T) {
	home, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("HOME", home)
	t.Setenv("XDG_CACHE_HOME", "")
	for _, file := range []string{
		".sdkman/java/17/bin/java", "conda/lib/jvm/bin/java", "kafka/libs/kafka.jar", "bin/nats-server", "redis-server", "run/artemis/bin/artemis",
	} {
		writeFile(t, filepath.Join(home, file), "")
	}
	for link, target := range map[string]string{
		".sdkman/java/current": "17", "conda/bin/java": "../lib/jvm/bin/java", "bin/java": home + "/.sdkman/java/current/bin/java", "bin/loop": "loop",
	} {
		link = filepath.Join(home, link)
		if err := errors.Join(os.MkdirAll(filepath.Dir(link), 0o755), os.Symlink(target, link)); err != nil {
			t.Fatal(err)
		}
	}
	expand := func(s string) string { return strings.ReplaceAll(s, "~", home) }
	for _, c := range []struct{ name, command, path, javaHome, want string }{
		{name: "SDKMAN and KAFKA_HOME", command: "~/.sdkman/java/current/bin/java -cp ~/kafka/libs/* kafka.Kafka", want: "~/.sdkman/java/17 ~/.sdkman/java/current ~/kafka/libs"},
		{name: "a chain of links", command: "~/bin/java", want: "~/.sdkman/java/17 ~/.sdkman/java/current ~/bin"},
		{name: "a script and conda's Java", command: "~/run/artemis/bin/artemis run", path: "~/conda/bin", want: "~/conda"},
		{name: "a script and JAVA_HOME", command: "~/run/artemis/bin/artemis run", javaHome: "~/.sdkman/java/17", want: "~/.sdkman/java/17"},
		{name: "a program in ~/bin", command: "~/bin/nats-server", want: "~/bin"},
		{name: "a program in the home directory", command: "~/redis-server -cp ~", want: "~/redis-server"},
		{name: "a cycle of links", command: "~/bin/loop -cp"},
		{name: "a system program", command: "/bin/sh"},
	} {
		t.Setenv("PATH", expand(c.path))
		t.Setenv("JAVA_HOME", expand(c.javaHome))
		h := New(Options{})
		h.layout.Dir = expand("~/run")
		mounts, err := h.installedMounts(systems.Command{Args: strings.Fields(expand(c.command))})
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, m := range mounts {
			if m.Source != "" && m.Source != h.layout.Dir && !slices.Contains(installedDirs, m.Source) {
				got = append(got, m.Source)
				if !m.ReadOnly || m.Target != m.Source {
					t.Errorf("%s: %+v must be read-only and at the same path", c.name, m)
				}
			}
		}
		if want := strings.Fields(expand(c.want)); !slices.Equal(got, want) {
			t.Errorf("%s: mounts %q, want %q", c.name, got, want)
		}
	}
}
