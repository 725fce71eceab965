package conffile

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"pgregory.net/rapid"
)

// write creates files from pairs of a name and a text, and returns the path of the first.
func write(t testing.TB, pairs ...string) string {
	t.Helper()
	dir := t.TempDir()
	for pair := range slices.Chunk(pairs, 2) {
		path := filepath.Join(dir, pair[0])
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(pair[1]), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return filepath.Join(dir, pairs[0])
}

func read(t testing.TB, pairs ...string) (Copy, error) {
	t.Helper()
	path := write(t, pairs...)
	kind, err := Recognize(path)
	if err != nil {
		return Copy{}, err
	}
	return Read(kind, path)
}

// withoutBlanks removes the white space around each line.
func withoutBlanks(text string) string {
	lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	for i, line := range lines {
		lines[i] = strings.Join(strings.Fields(line), " ")
	}
	return strings.Join(lines, "\n")
}

// samples have the password hunter2 wherever people put one.
var samples = []struct {
	name, text, want, overridden string
	nodes                        int
}{
	{
		"redis.conf", "# was: requirepass hunter2\nBIND 10.0.0.5\nappendonly yes\n  requirepass \"hunter2\"\nuser app on >hunter2\nsave \"\"\nreplicaof db 6379\ndir /var/lib/redis\nappendfsync everysec",
		"\n\nappendonly yes\n\n\nsave \"\"\n\n\nappendfsync everysec", "bind requirepass user replicaof dir", 3,
	},
	{
		"server.properties", "! hunter2\nlog.dirs: /a,\\\n  /b\nlistener.name.x.plain.sasl.jaas.config=M required \\\n  password=\"hunter2\";\nlog\\u002Edir /c\nnum.partitions = 6\noffsets.topic.replication.factor=1\n",
		"\n\n\n\n\n\nnum.partitions = 6\noffsets.topic.replication.factor=1", "log.dirs listener.name.x.plain.sasl.jaas.config log.dir", 1,
	},
	{
		"nats-server.conf", "PW: hunter2\nADMIN = {user: a, password: $PW}\nSIZE: 1G // hunter2\nauthorization { users: [$ADMIN] # }\n}\njetstream { store_dir: \"/a}\", max_file: $SIZE; key: hunter2 }\ncluster {\n routes: [nats://a:hunter2@b:6222]\n pool_size: 5\n}\n",
		"\n\nSIZE: 1G\n\n\njetstream { max_file: $SIZE; key: \"pestle-encrypts-only-its-test-data\", }\ncluster {\n\npool_size: 5\n}", "authorization jetstream.store_dir cluster.routes jetstream.key", 3,
	},
	{
		"nats.json", "{\n\"port\": 4222,\n\"jetstream\": {\"sync_interval\": \"always\"}\n}\n",
		"\n\n\"jetstream\": {\"sync_interval\": \"always\"}", "port", 1,
	},
	{
		"rabbitmq.conf", "listeners.tcp.default=5673\ndefault_pass = hunter2\ncluster_partition_handling = autoheal # hunter2\nlog.file = /var/log/r.log\nlog.console = true\n",
		"\n\ncluster_partition_handling = autoheal\n\nlog.console = true", "listeners.tcp.default default_pass log.file", 3,
	},
}

func TestACopyKeepsEverySettingOnItsLineExceptThoseOfTheMachine(t *testing.T) {
	inUTF16 := func(text string) string {
		encoded := []byte{0xff, 0xfe}
		for _, unit := range utf16.Encode([]rune(text)) {
			encoded = append(encoded, byte(unit), byte(unit>>8))
		}
		return string(encoded)
	}
	for _, s := range samples {
		for _, saved := range [][2]string{
			{s.name, s.text}, {"prod.cfg", s.text}, {s.name, "\ufeff" + strings.ReplaceAll(s.text, "\n", "\r\n")},
			{s.name, inUTF16(s.text)}, {s.name, s.text + "\n# caf\xe9\n"},
		} {
			got, err := read(t, saved[0], saved[1])
			if err != nil {
				t.Fatalf("%q: %v", saved, err)
			}
			var keys []string
			for _, o := range got.Overridden {
				keys = append(keys, o.Key)
			}
			if text := withoutBlanks(got.Files[saved[0]]); text != s.want || strings.Join(keys, " ") != s.overridden || got.Nodes != s.nodes {
				t.Errorf("%q: got %q without %v on %d nodes,\nwant %q without %s on %d", saved, text, keys, got.Nodes, s.want, s.overridden, s.nodes)
			}
		}
	}
}

func TestIncludedFilesAreCopiedToo(t *testing.T) {
	for _, c := range []struct {
		files []string
		want  map[string]string
	}{
		{
			[]string{"redis.conf", "include /nowhere/redis/conf.d/*.conf\n", "conf.d/a b.conf", "appendonly yes\ndir /x\n"},
			map[string]string{"redis.conf": `include "@CONFIG@/1-a_b.conf.included"`, "1-a_b.conf.included": "appendonly yes"},
		},
		{
			[]string{"nats.conf", "jetstream { include ./js/a.conf }\naccounts { include absent.conf }", "js/a.conf", "store_dir: /x\ninclude 'b.conf'", "js/b.conf", "max_file: 1G"},
			map[string]string{"nats.conf": `jetstream { include "1-a.conf.included" }`, "1-a.conf.included": "\n" + `include "2-b.conf.included"`, "2-b.conf.included": "max_file: 1G"},
		},
		{
			[]string{"rabbitmq.conf", "default_pass = $(<absent)\nssl_options.key = '''\nhunter2\n'''\nheartbeat = $(< beat )\nmotd = '''a\n# b''' # c", "beat", "5\n"},
			map[string]string{"rabbitmq.conf": "\n\n\n\nheartbeat = $(<1-beat.included)\nmotd = '''a\n# b'''", "1-beat.included": "5"},
		},
		{
			[]string{"rabbitmq.conf", "heartbeat = 5", "conf.d/a.conf", "default_pass = x\nheartbeat = 6"},
			map[string]string{"rabbitmq.conf": "heartbeat = 5\ninclude 1-a.conf.included", "1-a.conf.included": "\nheartbeat = 6"},
		},
	} {
		got, err := read(t, c.files...)
		if err != nil || len(got.Files) != len(c.want) {
			t.Fatalf("%q: got %q, %v", c.files, got.Files, err)
		}
		for name, want := range c.want {
			if text := withoutBlanks(got.Files[name]); text != want {
				t.Errorf("%s is %q, want %q", name, text, want)
			}
		}
	}
}

func TestDefinitionsKeepTheQueuesAndPoliciesOfOneVirtualHost(t *testing.T) {
	got, err := read(t, "rabbitmq.conf", "load_definitions = /nowhere/d.json", "d.json", `{
		"users": [{"name": "app", "password": "hunter2"}], "vhosts": [{"name": "/"}, {"name": "shop"}],
		"parameters": [{"vhost": "shop", "component": "shovel", "value": {"src-uri": "amqp://a:hunter2@b"}}],
		"policies": [{"vhost": "shop", "name": "ha"}], "queues": [{"vhost": "shop", "name": "orders"}, {"vhost": "/", "name": "other"}]}`)
	if err != nil {
		t.Fatal(err)
	}
	const want = `{"vhosts":[{"name":"/"}],"policies":[{"name":"ha","vhost":"/"}],"queues":[{"name":"orders","vhost":"/"}]}`
	if text := strings.Join(strings.Fields(got.Files[DefinitionsName]), ""); text != want {
		t.Errorf("got %s, want %s", text, want)
	}
	if !slices.Contains(got.Notes, "The test takes the virtual host shop, and not /.") {
		t.Errorf("the notes are %q", got.Notes)
	}
}

func TestABrokersFileDoesNotDecideWhatItsControllersDo(t *testing.T) {
	for roles, isUnseen := range map[string]bool{"broker": true, "broker,controller": false} {
		got, err := read(t, "server.properties", "min.insync.replicas=2\nprocess.roles="+roles)
		if err != nil || strings.Contains(got.Unseen, "min.insync.replicas") != isUnseen || (got.Notes != nil) != isUnseen {
			t.Errorf("%s: got %q and %q, %v", roles, got.Unseen, got.Notes, err)
		}
	}
}

func TestARefusalNamesItsCause(t *testing.T) {
	for want, files := range map[string][]string{
		"redis.conf:2: include names absent.conf":   {"redis.conf", "\ninclude absent.conf"},
		"includes itself":                           {"redis.conf", "include a.conf", "a.conf", "include redis.conf"},
		"the file of a sentinel":                    {"a.conf", "sentinel monitor m db 6379 2"},
		"Redis Cluster":                             {"redis.conf", "cluster-enabled yes"},
		"redis.conf:1: the line is not UTF-8":       {"redis.conf", "dbfilename caf\xe9"},
		"a zero byte":                               {"redis.conf", "a\x00"},
		"the file of a controller":                  {"a.properties", "process.roles=controller"},
		"the file of a client":                      {"a.properties", "bootstrap.servers=a:9092"},
		"JetStream is off":                          {"nats.conf", "jetstream { enabled: false }"},
		"nats.conf:2: the block has no closing }":   {"nats.conf", "\njetstream {\n"},
		"nats.conf:1: a value is missing":           {"nats.conf", `token: "hunter2`},
		"nats.conf:1: the setting has no value":     {"nats.conf", "port:\njetstream: enabled"},
		"Erlang terms":                              {"rabbitmq.config", "[{rabbit, []}]."},
		"does not download":                         {"rabbitmq.conf", "definitions.https.url = https://example.org"},
		"pestle init --compose":                     {"redis.yaml", "services:\n  redis: {}"},
		"a.yaml is a Kubernetes resource":           {"a.yaml", "apiVersion: kafka.strimzi.io/v1\nkind: Kafka\nspec:\n  log.flush.interval.messages: 1"},
		"a.json is a Kubernetes resource":           {"a.json", "{\n  \"apiVersion\": \"v1\",\n  \"kind\": \"ConfigMap\"}"},
		"values.yaml is YAML, such as Helm":         {"values.yaml", "replicaCount: 3"},
		"kafka.yaml is YAML":                        {"kafka.yaml", "replicaCount: 3\nextraConfig: |-\n  min.insync.replicas=2\n"},
		"values-prod.yml is YAML":                   {"values-prod.yml", "jetstream: {enabled: true}"},
		"has no setting of redis":                   {"Dockerfile.redis", "FROM redis:8\nCOPY redis.conf /etc/"},
		"rabbitmq.conf is YAML":                     {"rabbitmq.conf", "replicaCount: 3\npersistence:\n  # off\n  enabled: false\n"},
		"rabbitmq.conf:1: the line is not in the":   {"rabbitmq.conf", "replicaCount: 3"},
		"redis.conf:2: the line is not in the":      {"redis.conf", "bind ::1\nrequirepass = hunter2"},
		"has no setting of kafka":                   {"server.properties", "difficulty=easy\nrcon.password=hunter2"},
		"has no setting of nats":                    {"nats.env", "NATS_TOKEN=hunter2"},
		"heartbeat names absent":                    {"rabbitmq.conf", "heartbeat = $(<absent)"},
		"neither the name nor the content of":       {"notes.txt", "hello"},
		"load_definitions names /nowhere/defs.json": {"rabbitmq.conf", "load_definitions = /nowhere/defs.json"},
	} {
		if _, err := read(t, files...); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: got %v, want %q", files, err, want)
		}
	}
	if _, err := Read("nats", write(t, "a.conf", "appendonly yes")); err == nil || !strings.Contains(err.Error(), "a file of redis, not of nats") {
		t.Errorf("another system's file: got %v", err)
	}
}

// checkEntries requires of every format that its entries lie in the text, and that dropping them moves no line.
func checkEntries(t interface{ Fatalf(string, ...any) }, text string) {
	for _, format := range formats() {
		entries, err := format.scan(text, "")
		if err != nil {
			continue
		}
		f := file{text: text + "\nend"}
		for _, e := range entries {
			if e.from < 0 || e.to <= e.from || e.to > len(text) {
				t.Fatalf("%s: %+v is not in %q", format.kind, e, text)
			}
			f.edits = append(f.edits, edit{e.from, e.to, ""})
		}
		if rest := f.render(); strings.Trim(rest, " \t\n,;") != "end" && isPlain(text) || strings.Count(rest, "\n") != strings.Count(text, "\n")+2 {
			t.Fatalf("%s: without its entries, %q is %q", format.kind, text, rest)
		}
	}
}

func isPlain(text string) bool { return matches(`^[ -~\n\t]*$`, text) }

func TestTheEntriesCoverAnyText(t *testing.T) {
	pieces := strings.Split(`a|port| |	|=|:|{|}|[|]|"|'|#|//|\|,|;|(|)|$a`+"|\n|\n", "|")
	rapid.Check(t, func(t *rapid.T) {
		checkEntries(t, strings.Join(rapid.SliceOf(rapid.SampledFrom(pieces)).Draw(t, "pieces"), ""))
	})
}

func FuzzScan(f *testing.F) {
	for _, s := range samples {
		f.Add(s.text)
	}
	f.Fuzz(func(t *testing.T, text string) { checkEntries(t, text) })
}
