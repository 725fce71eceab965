package compose

import (
	"strings"
	"testing"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/mount"
	"github.com/docker/docker/api/types/network"

	"pestle/compose/internal/stack"
)

func TestAHintNamesWhatMakesARedeployLoseMessages(t *testing.T) {
	const queue = "/var/lib/mq/mq@bus/queue"
	named := []stack.Volume{{Target: "/var/lib/mq", Lasts: true, ForData: true}}
	for name, c := range map[string]struct {
		store store
		want  []string
	}{
		"a sound service":           {store{Storage: stack.Storage{Volumes: named, FixesHostName: true}, file: queue, folder: "/var/lib/mq"}, nil},
		"an unused host name":       {store{Storage: stack.Storage{Volumes: named}, file: "/var/lib/mq/queue", folder: "/var/lib/mq"}, nil},
		"no host name":              {store{Storage: stack.Storage{Volumes: named}, file: queue, folder: "/var/lib/mq"}, []string{"In compose.yaml, there is no hostname for a, b."}},
		"no volume":                 {store{file: "/bus/queue", folder: "/bus"}, []string{"no named volume on the data folder of a, b, /bus,"}},
		"neither":                   {store{file: queue, folder: "/var/lib/mq"}, []string{"no hostname", "Mount a named volume at /var/lib/mq."}},
		"a volume on another path":  {store{Storage: stack.Storage{Volumes: named}, file: "/tmp/mq/queue", folder: "/tmp/mq"}, []string{"it is at /var/lib/mq, but the messages are in /tmp/mq"}},
		"a folder for another user": {store{file: "/tmp/mq/queue", folder: "/tmp/mq", user: "mq"}, []string{"let the user mq write"}},
		"no file with messages":     {store{}, []string{"found no message in the files of a, b"}},
	} {
		c.store.hostName = "bus"
		got := wordRemedies(map[string]store{"a": c.store, "b": c.store}, []string{"compose.yaml"})
		if len(got) != len(c.want) {
			t.Errorf("%s: got %q", name, got)
			continue
		}
		for i, want := range c.want {
			if !strings.Contains(got[i], want) {
				t.Errorf("%s: got %q, want %q", name, got[i], want)
			}
		}
	}
}

func TestAVolumeIsReplacedHoweverComposeMountsIt(t *testing.T) {
	host := &container.HostConfig{Binds: []string{"copy-a.2:/a:rw", "copy-kept:/kept"}, Mounts: []mount.Mount{{Source: "copy-b", Target: "/b"}}}
	first, second := remount(host, "copy-a", "copy-a.3"), remount(host, "copy-b", "copy-b.3")
	if got := strings.Join([]string{first, second, host.Binds[0], host.Binds[1], host.Mounts[0].Source}, " "); got != "copy-a.2 copy-b copy-a.3:/a:rw copy-kept:/kept copy-b.3" {
		t.Errorf("got %s", got)
	}
}

func TestANewHostNameLeadsToTheSameAddressAsItsService(t *testing.T) {
	old := container.InspectResponse{
		ContainerJSONBase: &container.ContainerJSONBase{HostConfig: &container.HostConfig{ExtraHosts: []string{"db:10.9.0.1", "bus:10.1.0.9", "old:10.1.0.9"}}},
		Config:            &container.Config{Hostname: "old"},
		NetworkSettings:   &container.NetworkSettings{Networks: map[string]*network.EndpointSettings{"b": {IPAddress: "10.2.0.3"}, "a": {IPAddress: "10.1.0.3"}}},
	}
	if got := strings.Join(canonicalHosts(old, "bus", "new"), " "); got != "db:10.9.0.1 bus:10.1.0.3 bus:10.2.0.3 new:10.1.0.3 new:10.2.0.3" {
		t.Errorf("got %s", got)
	}
}
