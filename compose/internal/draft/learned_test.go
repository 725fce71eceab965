package draft

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pestle/compose/internal/stack"
	"pestle/scenarios"
	"pestle/services"
	"pestle/services/learn"
)

const lessonProject = `{"name": "shop", "services": {
	"mqtt": {"image": "emqx:5"},
	"kafka": {"image": "apache/kafka:4.0.0", "environment": {"KAFKA_LISTENERS": "PLAINTEXT://:9092", "KAFKA_ADVERTISED_LISTENERS": "PLAINTEXT://kafka:9092"}},
	"db": {"image": "postgres:16"},
	"api": {"image": "shop", "depends_on": {"db": {}}, "ports": [{"target": 8000, "published": "8010"}]},
	"job_worker": {"image": "shop", "scale": 2, "depends_on": {"db": {}, "kafka": {}, "mqtt": {}}, "environment": {"KAFKA_GROUP_ID": "billing"}},
	"frontend": {"image": "shop-ui", "depends_on": {"api": {}}}}}`

func newTestLesson(t *testing.T, texts ...string) (*Lesson, error) {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "compose.yaml"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	p, err := stack.Parse(scenarios.Compose{Dir: dir, Files: []string{"compose.yaml"}}, []byte(lessonProject))
	if err != nil {
		t.Fatal(err)
	}
	example, err := learn.ParseExample(texts, nil)
	if err != nil {
		t.Fatal(err)
	}
	return lessonFor(t.Context(), p, "", example)
}

func TestALearnedScenarioIsValid(t *testing.T) {
	row := learn.Effect{What: "a row", Service: "db", Command: []string{"list", "it's"}}
	returned := row
	returned.Returns = "id"
	returned.Single = true
	for name, test := range map[string]struct {
		example, queue string
		effect         learn.Effect
		want           []string
	}{
		"a queue in the database":    {"curl -d {id} localhost:8010/orders", "db", row, []string{"target: none", "http://api:8000/orders", `Host: "localhost:8010"`, "stores: [db]", "{service: job_worker, instances: 2}"}},
		"a queue without an adapter": {"curl -X POST api:8000/orders", "mqtt", returned, []string{"target: none", "returns: id", "cannot show a repeat", "services: [api, db, job_worker, kafka, mqtt]"}},
		"a command and a call":       {"docker compose exec api enqueue {id}", "kafka", learn.Effect{What: "a call", Calls: "POST bank.example/*", Once: true}, []string{"kind: kafka", `enqueue "$id"`, "guarantee: once-per-copy"}},
		"a message and a message":    {"publish orders {id}", "kafka", learn.Effect{What: "a message", Topic: services.Names{Topic: "bills"}}, []string{"topic: orders", "group: billing", "topic: bills"}},
	} {
		t.Run(name, func(t *testing.T) {
			l, err := newTestLesson(t, test.example)
			if err != nil {
				t.Fatal(err)
			}
			d, err := l.Draft(learn.Path{Effect: test.effect, Handlers: []learn.Handler{{Service: "job_worker", Queue: test.queue, Peers: []string{"db", test.queue}}}})
			if err != nil {
				t.Fatal(err)
			}
			for _, want := range test.want {
				if !strings.Contains(string(d.Text), want) {
					t.Errorf("the scenario lacks %q:\n%s", want, d.Text)
				}
			}
		})
	}
}

func TestAnExampleMustCallAService(t *testing.T) {
	_, err := newTestLesson(t, "curl -d {id} https://shop.example/orders")
	if err == nil || !strings.Contains(err.Error(), "such as api:8000") {
		t.Errorf("got the error %v", err)
	}
}

func TestAWrongNameInAnExampleCitesNoFile(t *testing.T) {
	_, err := newTestLesson(t, "publish orders subject=new {id}")
	if err == nil || strings.Contains(err.Error(), "stack.yaml") {
		t.Errorf("got the error %v", err)
	}
}

func TestAMigrationAndAnEarlyEffectReachTheScenario(t *testing.T) {
	l, err := newTestLesson(t, "docker compose run --rm api migrate up", "curl -d {id} api:8000/orders")
	if err != nil {
		t.Fatal(err)
	}
	if got := l.Plan.Compose.Prepare; len(got) != 1 {
		t.Errorf("the example is followed after the commands %v, want the migration", got)
	}
	effect := learn.Effect{What: "a row", Service: "db", Command: []string{"list"}, Early: true}
	d, err := l.Draft(learn.Path{Effect: effect, Handlers: []learn.Handler{{Service: "api"}}})
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"- {service: api, command: [migrate, up]}", "# Warning: No effect was seen to come after the answer"} {
		if !strings.Contains(string(d.Text), want) {
			t.Errorf("the scenario lacks %q:\n%s", want, d.Text)
		}
	}
}

func TestALearnedScenarioListsSeveralEffects(t *testing.T) {
	l, err := newTestLesson(t, "curl -d {id} api:8000/orders")
	if err != nil {
		t.Fatal(err)
	}
	d, err := l.Draft(learn.Path{
		Effect:   learn.Effect{Name: "charges", What: "a call", Calls: "POST bank.example/charges", Once: true},
		Further:  []learn.Effect{{Name: "row", What: "a row", Service: "db", Command: []string{"list", "all"}}, {Name: "mail", What: "a mail", Calls: "MAIL *"}},
		Handlers: []learn.Handler{{Service: "api"}},
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"- name: charges   # a call", "      guarantee: once-per-copy", "- name: mail", "stores: [db]"} {
		if !strings.Contains(string(d.Text), want) {
			t.Errorf("the scenario lacks %q:\n%s", want, d.Text)
		}
	}
}
