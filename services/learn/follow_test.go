package learn

import (
	"bytes"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	_ "modernc.org/sqlite" // the driver

	"pestle/internal/appnote"
	"pestle/services"
)

// shop is a World with an API and a worker, in virtual time. Both run statements on a real database, in
// which $1 is the request's body and $2 the id of the answer.
type shop struct {
	api     string
	worker  []string // one statement, or "call …", for each second of the work
	accepts func(body string) bool

	db    *sql.DB
	file  string
	now   time.Time
	held  bool
	jobs  []*job
	calls []Call
}

type job struct {
	body, id string
	worked   time.Duration
	done     int
}

func (s *shop) follow(t *testing.T, schema, example string) (Path, error) {
	t.Helper()
	return Follow(t.Context(), s.open(t, schema, example), s)
}

// open creates the database, and returns the task for an example.
func (s *shop) open(t *testing.T, schema, example string) Task {
	t.Helper()
	s.file = filepath.Join(t.TempDir(), "shop.db")
	s.db, _ = sql.Open("sqlite", s.file+"?_pragma=synchronous(off)")
	t.Cleanup(func() { _ = s.db.Close() })
	if _, err := s.db.Exec(schema); err != nil {
		t.Fatal(err)
	}
	e, err := ParseExample([]string{example}, os.ReadFile)
	if err != nil {
		t.Fatal(err)
	}
	return Task{Example: e, Services: []string{"api", "worker"}, Queues: []string{"queue"}}
}

func (s *shop) run(statement string, j *job) {
	statement = strings.NewReplacer("$1", j.body, "$2", j.id).Replace(statement)
	if call, isCall := strings.CutPrefix(statement, "call "); isCall {
		words := strings.Fields(call)
		s.calls = append(s.calls, Call{Method: words[0], Host: words[1], Path: words[2], Text: call})
	} else if _, err := s.db.Exec(statement); err != nil {
		panic(err)
	}
}

func (s *shop) RoundTrip(r *http.Request) (*http.Response, error) {
	body, _ := io.ReadAll(r.Body)
	j := &job{body: string(body), id: fmt.Sprint(len(s.jobs) + 40)}
	if s.accepts != nil && !s.accepts(j.body) {
		return &http.Response{StatusCode: http.StatusUnprocessableEntity, Status: "422 Invalid", Body: io.NopCloser(strings.NewReader("bad " + j.body))}, nil
	}
	s.jobs = append(s.jobs, j)
	s.run(s.api, j)
	return &http.Response{StatusCode: http.StatusCreated, Body: io.NopCloser(strings.NewReader(`{"shop_id": 1, "id": ` + j.id + `}`))}, nil
}

func (s *shop) Sleep(_ context.Context, length time.Duration) {
	s.now = s.now.Add(length)
	for _, j := range s.jobs {
		if !s.held {
			j.worked += length
		}
		for ; j.done < len(s.worker) && j.worked > time.Duration(j.done)*time.Second; j.done++ {
			s.run(s.worker[j.done], j)
		}
	}
}

func (s *shop) Exec(ctx context.Context, _ string, command []string) ([]byte, error) {
	var out bytes.Buffer
	err := PrintSQLite(ctx, &out, command[3], strings.Join(command[4:], ""))
	return out.Bytes(), err
}

func (s *shop) Contacts() []appnote.Contact {
	return []appnote.Contact{
		{Service: "api", Wrote: true}, {Service: "api", File: s.file, Wrote: true}, {Service: "api", Peer: "queue", Wrote: true, WroteID: []byte("id")},
		{Service: "worker", Peer: "cache"}, {Service: "worker", Peer: "queue", ReadID: true},
	}
}

func (s *shop) Steps() []appnote.Step { return []appnote.Step{{Service: "worker"}, {Service: "api"}} }

func (s *shop) Hold(_ context.Context, _ []string, held bool) error { s.held = held; return nil }
func (s *shop) Calls() []Call                                       { return s.calls }
func (s *shop) Now() time.Time                                      { return s.now }
func (*shop) Exits(string) int                                      { return 0 }
func (*shop) Failure() error                                        { return nil }
func (*shop) Progress(string)                                       {}
func (*shop) BeginSample()                                          {}
func (*shop) EndSample(string)                                      {}

func (*shop) ExecSender(context.Context, []string) ([]byte, error) { return nil, errors.ErrUnsupported }
func (*shop) Publish(context.Context, uint64, string) error        { return errors.ErrUnsupported }
func (*shop) Subscribe(context.Context, string) (services.Names, func() []string, error) {
	return services.Names{}, nil, errors.ErrUnsupported
}

const (
	schema = `CREATE TABLE orders (id integer, note text, status text, paid integer DEFAULT 0, sent_at text, started_at text);
		CREATE TABLE invoices (id integer PRIMARY KEY, order_id); CREATE TABLE outbox (payload text, status text); CREATE TABLE events (note text, kind text);
		INSERT INTO orders VALUES (1, 'a seed', 'done', 1, 'then', 'then')`
	order    = "INSERT INTO orders (id, note, status) VALUES ($2, '$1', 'new');"
	withID   = "curl api -d {id}"
	noEffect = "SELECT 1"
)

func setOrder(change string) string { return "UPDATE orders SET " + change + " WHERE id = $2" }

func TestFollowFindsTheEffect(t *testing.T) {
	for name, test := range map[string]struct {
		api, example string
		worker       []string
		want         string // the effect, the field of its id, and whether it must be unique
	}{
		"a new row":               {order, withID, []string{"INSERT INTO invoices (order_id) VALUES ('for $1')"}, "a new row of invoices in api"},
		"a status":                {order, withID, []string{setOrder("status = 'claimed'"), setOrder("status = 'paid'")}, "a change of status to paid in a row of orders in api"},
		"a slow status":           {order, withID, append(append([]string{setOrder("status = 'running'")}, strings.Fields(strings.Repeat("SELECT(1) ", 9))...), setOrder("status = 'paid'")), "a change of status to paid in a row of orders in api"},
		"a flag":                  {order, withID, []string{setOrder("started_at = 'now'"), setOrder("paid = 1")}, "a change of paid in a row of orders in api"},
		"a time":                  {order, withID, []string{setOrder("started_at = 'now'"), setOrder("sent_at = 'now'")}, "a change of sent_at in a row of orders in api"},
		"a further event":         {"INSERT INTO events VALUES ('$1', 'placed')", withID, []string{"INSERT INTO events VALUES ('$1', 'billed')"}, "a new row of events in api"},
		"the returned id":         {order, "curl api -d x", []string{noEffect, "INSERT INTO invoices (order_id) VALUES ($2)"}, "a new row of invoices in api id"},
		"not the outbox":          {order + "INSERT INTO outbox VALUES ('$1', 'new')", withID, []string{setOrder("paid = 1"), "UPDATE outbox SET status = 'sent'"}, "a change of paid in a row of orders in api"},
		"a charge before a row":   {order, withID, []string{"call GET bank /rates $1", "call POST bank /v1/cards/$2/charges $1", setOrder("paid = 1")}, "the call POST bank/v1/cards/*/charges once"},
		"a row before a callback": {order, "curl api -d http://shop/{id}", []string{setOrder("paid = 1"), "call POST shop /x $1"}, "a change of paid in a row of orders in api"},
		"a row before a webhook":  {order, withID, []string{setOrder("paid = 1"), "call POST shop /webhook $1"}, "a change of paid in a row of orders in api"},
	} {
		t.Run(name, func(t *testing.T) {
			s := &shop{api: test.api, worker: test.worker}
			path, err := s.follow(t, schema, test.example)
			if err != nil {
				t.Fatal(err)
			}
			e := path.Effect
			got := strings.Join(strings.Fields(e.What+" "+e.Returns+" "+map[bool]string{true: "once"}[e.Once]), " ")
			if got != test.want {
				t.Errorf("got  %q\nwant %q", got, test.want)
			}
			if got := path.Handlers[1].Queue; got != "queue" {
				t.Errorf("the worker's queue is %q", got)
			}
			if e.Command != nil {
				s.checkListing(t, e)
			}
		})
	}
}

// checkListing checks that the effect's command lists the finished inputs, and none that lacks its last stage.
func (s *shop) checkListing(t *testing.T, e Effect) {
	t.Helper()
	finished := len(s.jobs)
	unfinished := &job{body: "producer-1-77", id: "77"}
	s.run(s.api, unfinished)
	for _, statement := range s.worker[:len(s.worker)-1] {
		if !strings.Contains(statement, "paid = 1") {
			s.run(statement, unfinished)
		}
	}
	listing, err := s.Exec(t.Context(), "", e.Command)
	if got := len(strings.Split(strings.TrimSpace(string(listing)), "\n")); err != nil || got != finished {
		t.Errorf("%q lists %q for %d finished inputs (error: %v)", e.Command[4], listing, finished, err)
	}
}

func TestAStatusThatWasTooBriefToBeSeenIsUnfinished(t *testing.T) {
	s := &shop{api: order, worker: []string{setOrder("status = 'taken'") + ";" + setOrder("status = 'paid'")}}
	path, err := s.follow(t, schema, withID)
	if err != nil {
		t.Fatal(err)
	}
	for status, finished := range map[string]bool{"taken": false, "PAID": true, "declined": true} {
		s.run(order+setOrder("status = '"+status+"'"), &job{body: "producer-1-" + status, id: fmt.Sprint(70 + len(status))})
		listing, _ := s.Exec(t.Context(), "", path.Effect.Command)
		if got := strings.Contains(string(listing), "producer-1-"+status); got != finished {
			t.Errorf("the status %s counts as finished: %v, want %v", status, got, finished)
		}
	}
}

func TestAFailedAttemptIsNoEffect(t *testing.T) {
	const attempts = "; CREATE TABLE deliveries (note text, attempt_number integer, http_status integer, status text)"
	s := &shop{api: order, worker: []string{"INSERT INTO deliveries VALUES ('$1', 1, 200, 'success')"}}
	path, err := s.follow(t, schema+attempts, withID)
	if err != nil {
		t.Fatal(err)
	}
	s.run("INSERT INTO deliveries VALUES ('producer-1-77', 1, 503, 'failed'), ('producer-1-78', 2, 204, 'success')", &job{})
	listing, _ := s.Exec(t.Context(), "", path.Effect.Command)
	if got := string(listing); strings.Contains(got, "producer-1-77") || !strings.Contains(got, "producer-1-78") {
		t.Errorf("%q lists %q", path.Effect.Command[4:], got)
	}
}

// jobLibrary is a shop whose worker leaves only an entry in one of its library's sorted sets in Redis.
type jobLibrary struct {
	*shop
	registry string
}

func (l jobLibrary) Exec(ctx context.Context, service string, command []string) ([]byte, error) {
	if service != "redis" {
		return l.shop.Exec(ctx, service, command)
	}
	var dump bytes.Buffer
	for _, j := range l.jobs {
		if j.done > 0 {
			fmt.Fprintf(&dump, "0\tzset\t"+`{"key": %q, "name": "", "value": %q, "ttl": -1}`+"\n", l.registry, j.body)
		}
	}
	return dump.Bytes(), nil
}

func TestAFailedJobIsNoEffect(t *testing.T) {
	for registry, refused := range map[string]bool{"rq:finished:default": false, "rq:failed:default": true} {
		s := &shop{api: noEffect, worker: []string{noEffect}}
		task := s.open(t, schema, withID)
		task.Stores = []Store{{Service: "redis", Kind: KeyValue, Client: []string{"redis-cli"}}}
		_, err := Follow(t.Context(), task, jobLibrary{s, registry})
		if (err != nil) != refused {
			t.Errorf("%s: got the error %v", registry, err)
		}
	}
}

// idleWorker is a shop whose worker never reads an input.
type idleWorker struct {
	*shop
	crashes bool
}

func (w idleWorker) Contacts() []appnote.Contact {
	return slices.DeleteFunc(w.shop.Contacts(), func(c appnote.Contact) bool { return c.ReadID })
}

func (w idleWorker) Exits(string) int {
	if w.crashes {
		return len(w.jobs)
	}
	return 0
}

func TestAnIdleWorkerHidesNoEffect(t *testing.T) {
	s := &shop{api: "INSERT INTO invoices (order_id) VALUES ('$1')"}
	path, err := Follow(t.Context(), s.open(t, schema, withID), idleWorker{shop: s})
	if err != nil {
		t.Fatal(err)
	}
	got := fmt.Sprint(path.Effect.What, "; ", len(path.Handlers), " handler; idle: ", path.Idle)
	if want := "a new row of invoices in api; 1 handler; idle: [worker]"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAWorkerThatKeepsExitingIsNotIdle(t *testing.T) {
	s := &shop{api: order}
	if path, err := Follow(t.Context(), s.open(t, schema, withID), idleWorker{shop: s, crashes: true}); err == nil {
		t.Errorf("got the effect %q", path.Effect.What)
	}
}

func TestADocumentsEffectIsListedByAScript(t *testing.T) {
	store := &Store{Service: "db", Kind: MongoDB, Client: []string{"mongosh"}}
	order := func(status string) []record {
		return store.parseDump([]byte("shop\tit's\t" + `{"_id": "65f0", "ref": "producer-1-7", "status": "` + status + `"}`))
	}
	e, _ := mark{text: "producer-1-7"}.rowEffect(history{order("pending"), order("paid")})
	for _, want := range []string{
		"a change of status to paid in a document of it's in db", `db.getSiblingDB('shop').getCollection('it\'s')`,
		`/^[\s\S]*producer-[\s\S]*$/.test(text('ref')) && ['paid', `, `].includes(text('status').toLowerCase())) print(text('ref')`,
	} {
		if got := fmt.Sprint(e.What, e.Command); !strings.Contains(got, want) {
			t.Errorf("%s\nlacks %s", got, want)
		}
	}
}

func TestAStateInAnotherLanguageOutranksTheCopyOfAMessage(t *testing.T) {
	s := &shop{
		api:    "INSERT INTO pedidos VALUES ('$1', 'pendiente')",
		worker: []string{"UPDATE pedidos SET estado = 'enviado' WHERE ref = '$1'", `INSERT INTO eventos VALUES ('{"ref": "$1"}')`},
	}
	path, err := s.follow(t, "CREATE TABLE pedidos (ref text, estado text); CREATE TABLE eventos (payload text)", withID)
	if err != nil {
		t.Fatal(err)
	}
	if want := "a change of estado to enviado in a row of pedidos in api"; path.Effect.What != want {
		t.Errorf("got %q, want %q", path.Effect.What, want)
	}
	if len(path.Further) > 0 {
		t.Errorf("%s is checked too", path.Further[0].What)
	}
}

func TestWorkInProgressIsNoEffectInAColumnWithAnyName(t *testing.T) {
	s := &shop{api: "INSERT INTO jobs VALUES ('$1', 'queued')", worker: []string{"UPDATE jobs SET step = 'processing' WHERE ref = '$1'"}}
	path, err := s.follow(t, "CREATE TABLE jobs (ref text, step text)", withID)
	if err == nil {
		t.Errorf("the effect is %s", path.Effect.What)
	}
}

func TestFollowTriesTheFormsOfAnID(t *testing.T) {
	s := &shop{api: order, worker: []string{setOrder("paid = 1")}, accepts: func(body string) bool { return len(body) == 36 }}
	if path, err := s.follow(t, schema, withID); err != nil || path.IDForm != "uuid" {
		t.Errorf("got the form %q, and the error %v", path.IDForm, err)
	}
}

func TestFollowSaysHowFarAnInputGot(t *testing.T) {
	for want, s := range map[string]*shop{
		"answered POST / with HTTP 422 Invalid bad producer-1-1":                                                           {accepts: func(string) bool { return false }},
		"api wrote it to queue.\n  worker read it from queue.\n  It is in orders in api, where no worker has finished it.": {api: order, worker: []string{setOrder("status = 'running'")}},
	} {
		if _, err := s.follow(t, schema, withID); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got the error %v, want %q", err, want)
		}
	}
}

func TestACommandKeepsItsWords(t *testing.T) {
	e, err := ParseExample([]string{`docker compose exec -T web printf '%s|' "it's {id}" '$(false)' '' {id}`}, nil)
	if err != nil {
		t.Fatal(err)
	}
	got, err := exec.CommandContext(t.Context(), "sh", "-c", "id=$0; "+e.Script(), "a; b").Output()
	if want := "it's a; b|$(false)||a; b|"; err != nil || string(got) != want {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

func TestParseExampleSaysWhatIsWrong(t *testing.T) {
	for want, texts := range map[string][]string{
		"one of these forms":      {"wget api"},
		"needs {id}":              {"publish orders hello"},
		"in quotes":               {"publish orders hello {id}"},
		"in single quotes":        {`publish orders {"id":"{id}"}`},
		"without options":         {"docker compose exec -u root web job {id}"},
		"runs only once":          {"docker compose exec web job {id}", withID},
		"must be the last":        {"publish orders {id}", withID},
		"only in a header":        {"curl api -d {id}$WORD"},
		"takes --insecure from":   {"curl -k https://api -d {id}"},
		"only requests can prepa": {"curl api/login", "publish orders {id}"},
	} {
		if _, err := ParseExample(texts, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", texts, err, want)
		}
	}
}

func FuzzParseExample(f *testing.F) {
	f.Add(`docker compose exec web job "{id:uuid}"`)
	f.Add(`publish orders group=g '{"a": {id}}'`)
	f.Fuzz(func(t *testing.T, text string) {
		e, err := ParseExample([]string{text}, func(string) ([]byte, error) { return nil, os.ErrNotExist })
		if err == nil && len(e.IDForms) == 0 {
			t.Errorf("%q has no form of id", text)
		}
		new(Store).parseDump([]byte(text))
	})
}
