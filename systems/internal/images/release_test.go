package images

import (
	"slices"
	"strings"
	"testing"

	"pestle/systems/target"
)

func TestReleaseInAProbesOutput(t *testing.T) {
	for _, c := range []struct{ kind, output, want string }{
		{"kafka", "/opt/kafka/libs/kafka_2.13-4.1.0.jar\n", "4.1.0"},
		{"kafka", "/usr/share/java/kafka/kafka_2.13-7.7.1-ccs.jar\n", "3.7"},
		{"kafka", "/usr/share/java/kafka/kafka_2.13-8.2.0-ce.jar\n", "4.2"},
		{"kafka", "/usr/share/java/kafka/kafka_2.13-6.2.0-ccs.jar\n", ""},
		{"kafka", "sh: find: not found\n", ""},
		{"nats", "nats-server: v2.10.24\n", "2.10.24"},
		{"rabbitmq", "warning: OTP 26.2.5 is old\n4.2.5\n", "4.2.5"},
		{"redis", "Redis server v=7.0.15 sha=00000000:0 malloc=jemalloc-5.3.0 bits=64\n", "7.0.15"},
		{"redis", "launcher v=9.1.0\nRedis server v=7.0.15\n", "7.0.15"},
		{"redis", "Valkey server v=8.0.1 sha=00000000:0\n", "8.0.1"},
	} {
		if got := Probes(target.Target{Kind: c.kind})[0].ReleaseIn(c.output); got != c.want {
			t.Errorf("%s: the release in %q is %q, want %q", c.kind, c.output, got, c.want)
		}
	}
}

func FuzzReleaseIn(f *testing.F) {
	f.Add("/kafka_2.13-7.7.1-ccs.jar nats-server: v2.10.24\nRedis server v=7.0.15\n4.2.5")
	f.Fuzz(func(t *testing.T, output string) {
		for _, kind := range []string{"kafka", "nats", "rabbitmq", "redis"} {
			if release := Probes(target.Target{Kind: kind})[0].ReleaseIn(output); !target.ValidVersion(release) {
				t.Errorf("%s: %q is no release", kind, release)
			}
		}
	})
}

func firstRecipe(t *testing.T, of target.Target) Recipe {
	t.Helper()
	recipes, err := Recipes(of.Complete())
	if err != nil {
		t.Fatal(err)
	}
	return recipes[0]
}

func TestRedisSyncsEveryWriteUnlessItsClientsCanWait(t *testing.T) {
	for release, want := range map[string]string{"": "always", "7.0.15": "always", "7.2.0": "everysec"} {
		r := firstRecipe(t, target.Target{Kind: "redis", Image: "redis:8", Version: release, Settings: map[string]string{"appendfsync": "waitaof"}})
		if got := r.Command[slices.Index(r.Command, "--appendfsync")+1]; got != want {
			t.Errorf("release %q gets appendfsync %s, want %s", release, got, want)
		}
	}
}

func TestNATSGetsOnlyTheOptionsOfItsRelease(t *testing.T) {
	for release, want := range map[string]bool{"2.9.25": false, "2.10.0": true} {
		r := firstRecipe(t, target.Target{Kind: "nats", Image: "nats", Version: release, Settings: map[string]string{"sync_interval": "best"}})
		if got := strings.Contains(r.Files[configDir+"/nats.conf"], "sync_interval"); got != want {
			t.Errorf("release %s gets sync_interval: %v", release, got)
		}
	}
}

func TestVendorsImagesKeepTheirUserAndEntryPoint(t *testing.T) {
	for kind, image := range map[string]string{"kafka": "apache/kafka", "nats": "nats", "rabbitmq": "rabbitmq:4", "redis": "redis:8"} {
		r := firstRecipe(t, target.Target{Kind: kind, Image: image})
		if r.User != "" {
			t.Errorf("%s runs as the user %s", image, r.User)
		}
		if r.Entrypoint != nil {
			t.Errorf("%s gets the entry point %v", image, r.Entrypoint)
		}
	}
}

func TestBitnamisKafkaGetsTheQuorumThatItsScriptFormats(t *testing.T) {
	for release, dynamic := range map[string]bool{"3.9.0": false, "4.0.0": true, "4.3.1": true, "": true} {
		env := firstRecipe(t, target.Target{Kind: "kafka", Nodes: 3, Image: "bitnami/kafka", Version: release}).Env
		for variable, wanted := range map[string]bool{
			"KAFKA_CFG_CONTROLLER_QUORUM_VOTERS":            !dynamic,
			"KAFKA_CFG_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS": dynamic,
			"KAFKA_INITIAL_CONTROLLERS":                     dynamic,
		} {
			if listsAll := strings.Count(env[variable], ":"+peerPort) == 3; listsAll != wanted {
				t.Errorf("release %q gets %s=%s", release, variable, env[variable])
			}
		}
	}
}

func TestTheRabbitMQNodesOfARunShareANewCookie(t *testing.T) {
	const variable = "RABBITMQ_ERLANG_COOKIE"
	of := target.Target{Kind: "rabbitmq", Image: "rabbitmq:4", Nodes: 3}.Complete()
	recipes, err := Recipes(of)
	if err != nil || len(recipes) != 3 {
		t.Fatalf("got %d recipes, %v", len(recipes), err)
	}
	cookie := recipes[0].Env[variable]
	if len(cookie) < 20 || recipes[2].Env[variable] != cookie || firstRecipe(t, of).Env[variable] == cookie {
		t.Errorf("the first run has %q and %q", cookie, recipes[2].Env[variable])
	}
}
