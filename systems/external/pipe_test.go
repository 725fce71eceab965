package external

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"
	"unicode"
	"unicode/utf8"

	"pestle/internal/testsize"
	"pestle/workload"
)

// greet is the start of a script that answers hello and reads one more request.
const greet = `read r; echo '{"id":1,"protocol":1,"version":"v7"}'; read r; `

func script(text string) Program {
	return Program{Command: []string{"sh", "-c", text}, OwnGroup: true, HelloWithin: time.Hour, SilentWithin: time.Hour}
}

func hello() Request { return Request{Hello: &Hello{Brokers: []Node{{Name: "broker-1"}}}} }

func start(t *testing.T, program Program) *Pipe {
	t.Helper()
	p, err := Start(t.Context(), program, hello(), nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = p.Close() })
	return p
}

func wantBroken(t *testing.T, err error, parts ...string) {
	t.Helper()
	if _, ok := errors.AsType[*ProtocolError](err); !ok {
		t.Fatalf("error %v, want a protocol error", err)
	}
	for _, part := range parts {
		if !strings.Contains(err.Error(), part) {
			t.Errorf("the error does not have %q:\n%v", part, err)
		}
	}
}

func TestBadLinesBreakTheProtocol(t *testing.T) {
	send, fetch := Request{Op: OpSend, Bodies: [][]byte{{1}}}, Request{Op: OpFetch, Most: 1}
	for _, c := range []struct {
		request    Request
		line, want string
	}{
		{send, `connected to the broker`, "not a JSON object"},
		{send, `{"id":2`, "not valid JSON"},
		{send, `{`, "several lines"},
		{send, `{"id":2}{"id":3}`, "not valid JSON"},
		{send, `{"level":"info"}`, `neither "id" nor "event"`},
		{send, `{"id":"2"}`, `"id" has a JSON string where the protocol has a whole number`},
		{send, `{"id":9}`, "request 9, which Pestle never sent"},
		{send, `{"id":1}`, "request 1 twice"},
		{send, `{"id":2,"error":"x","cause":"busy"}`, `"cause": "busy"; write one of error-code`},
		{send, `{"id":2,"refused":true}`, `"refused" but no "error"`},
		{send, `{"id":2,"positions":[]}`, "0 positions for 1 bodies"},
		{send, `{"id":2,"positions":["1","2"]}`, "2 positions for 1 bodies"},
		{send, `{"id":2,"positions":["a b"]}`, `the position "a b" is not valid`},
		{send, `{"id":2,"positions":[7]}`, "where the protocol has a string"},
		{fetch, `{"id":2,"deliveries":[{"handle":1,"body":"!!","position":"1"}]}`, "not standard base64"},
		{fetch, `{"id":2,"deliveries":[{"handle":1,"position":"1"}]}`, `no "body"`},
		{fetch, `{"id":2,"deliveries":[{"body":"","position":"1"}]}`, `no "handle"`},
		{fetch, `{"id":2,"deliveries":[{"handle":1,"body":""}]}`, `the position "" is not valid`},
		{fetch, `{"id":2,"deliveries":[{"handle":1,"body":"","position":"1","broker":"b"}]}`, "use a name from hello (broker-1)"},
		{fetch, `{"id":2,"deliveries":[{},{}]}`, `2 deliveries, but "most" was 1`},
		{fetch, `{"id":2,"error":"x","deliveries":[{}]}`, `both "error" and "deliveries"`},
		{fetch, `{"event":"committed","position":"40"}`, "PARTITION/OFFSET"},
		{fetch, `{"event":"assigned","position":"0/4","round":2147483648}`, "at most 2147483647"},
		{fetch, `{"id":2,"deliveries":[{"handle":1,"body":"","position":"1","attempts":2147483648}]}`, "at most 2147483647"},
		{fetch, `{"id":2,"deliveries":[{"handle":1,"body":"","position":"ab/cd"}]}`, "PARTITION/OFFSET"},
		{Request{Op: OpReady}, `{"id":2}`, `no field "ready"`},
	} {
		p := start(t, script(greet+`echo last words >&2; echo '`+c.line+`'; read r`))
		_, err := p.Call(t.Context(), c.request)
		wantBroken(t, err, c.want, "the line: "+c.line, "ends:\n    last words")
		wantBroken(t, p.Close(), c.want)
	}
}

func TestProgramsThatDoNotStart(t *testing.T) {
	silent := script(`read r; read r`)
	silent.HelloWithin = watchEvery
	for want, program := range map[string]Program{
		"could not be started":             {Command: []string{"./no-such-program"}},
		"exited before":                    script(`exit 0`),
		"ends:\n    ImportError":           script(`echo ImportError >&2; exit 1`),
		`must have "protocol": 1`:          script(`read r; echo '{"id":1}'; read r`),
		"hello with an error: no such key": script(`read r; echo '{"id":1,"error":"no such key"}'; read r`),
		"did not answer hello within":      silent,
	} {
		_, err := Start(t.Context(), program, hello(), nil)
		wantBroken(t, err, want)
	}
}

func TestSendMayBeSilentForItsOwnTimeout(t *testing.T) {
	p := &Pipe{greeted: true, open: map[int64]*call{}}
	p.begin(&Request{Op: OpSend, WithinMS: 120_000}, nil)
	for silent, broken := range map[time.Duration]bool{2 * time.Minute: false, 2*time.Minute + DefaultSilentWithin: true} {
		if p.silent = silent; (p.describeSilence(DefaultSilentWithin) != "") != broken {
			t.Errorf("after %v, the protocol must be broken: %v", silent, broken)
		}
	}
}

func TestSilenceBreaksTheProtocol(t *testing.T) {
	program := script(greet + `read r`)
	program.SilentWithin = watchEvery
	_, err := start(t, program).Call(t.Context(), Request{Op: OpFetch})
	wantBroken(t, err, "request 2 (fetch) is open")
}

func TestSkippedFinishBreaksTheProtocol(t *testing.T) {
	p := start(t, script(greet+`read r; echo '{"id":3}'; read r`))
	p.begin(&Request{Op: OpFinish}, nil)
	p.endWait()
	p.lines <- []byte("{}\n")
	if _, err := p.Call(t.Context(), Request{Op: OpFetch}); err != nil {
		t.Fatal(err)
	}
	problem := ""
	for waited := time.Duration(0); waited < p.program.SilentWithin && problem == ""; waited += watchEvery {
		problem = p.measureSilence()
	}
	if !strings.Contains(problem, "did not answer request 2 (finish)") {
		t.Errorf("the problem is %q", problem)
	}
}

func TestEndlessLineBreaksTheProtocol(t *testing.T) {
	testsize.Slow(t)
	_, err := start(t, script(greet+`printf '{"id"'; exec cat /dev/zero`)).Call(t.Context(), Request{Op: OpFetch})
	wantBroken(t, err, "more than 96 MiB", `the line: {"id"`)
}

func TestHarmlessOutputIsAccepted(t *testing.T) {
	p := start(t, script(greet+`printf '\n\357\273\277{"event":"later"}\n {"id":2,"error":null,"positions":null,"more":[1]}\r\n'; read r`))
	if _, err := p.Call(t.Context(), Request{Op: OpSend, Bodies: [][]byte{{1}}}); err != nil || p.Version() != "v7" {
		t.Errorf("error %v, version %q", err, p.Version())
	}
	if err := p.Close(); err != nil {
		t.Errorf("an exit at the end of the input: %v", err)
	}
}

// The program handles one request at a time, and answers the first only after the next has
// arrived.
func TestLateAnswerIsDropped(t *testing.T) {
	got := make(chan Answer, 1)
	p, err := Start(t.Context(), script(greet+`echo '{"event":"got"}'; read r; echo '{"id":2}'; echo '{"id":3,"leader":"x"}'; read r`), hello(), func(a Answer) { got <- a })
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = p.Close() }()
	first, giveUp := context.WithCancel(t.Context())
	abandoned := make(chan error)
	go func() {
		_, err := p.Call(first, Request{Op: OpSurvey})
		abandoned <- err
	}()
	<-got
	expired, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := p.Call(expired, Request{Op: OpSurvey}); !errors.Is(err, ErrNotSent) {
		t.Errorf("a request that never had its turn: %v", err)
	}
	giveUp()
	if err := <-abandoned; err == nil || errors.Is(err, ErrNotSent) {
		t.Errorf("a request that was written: %v", err)
	}
	if a, err := p.Call(t.Context(), Request{Op: OpSurvey}); err != nil || a.Leader != "x" {
		t.Errorf("the next request: %+v, %v", a, err)
	}
}

func TestCloseEndsTheChildrenOfAProgram(t *testing.T) {
	if _, err := os.Stat("/proc/self/stat"); err != nil {
		t.Skip("needs /proc")
	}
	p := start(t, script(`read r; sleep 3600 >/dev/null 2>&1 & echo '{"id":1,"protocol":1,"version":"'$!'"}'; read r`))
	if _, err := strconv.Atoi(p.Version()); err != nil || p.Close() != nil {
		t.Fatalf("process ID %q, %v", p.Version(), p.Err())
	}
	for deadline := time.Now().Add(2 * time.Minute); ; time.Sleep(time.Millisecond) {
		if stat, err := os.ReadFile(filepath.Join("/proc", p.Version(), "stat")); err != nil || strings.Contains(string(stat), ") Z ") {
			return
		}
		if time.Now().After(deadline) {
			t.Fatal("the child is still running")
		}
	}
}

// FuzzParse checks that no line causes a panic, that a quoted line is short and safe to
// print, and that an accepted answer holds only what the workload can store.
func FuzzParse(f *testing.F) {
	testsize.LimitMinimizing(f)
	f.Add([]byte(`{"id":7,"positions":["0/913"]}`))
	f.Add([]byte(`{"id":7,"error":"timeout","refused":true}`))
	f.Add([]byte(`{"id":2,"deliveries":[{"handle":[1,"a"],"body":"UFNUTA==","position":"1","attempts":2,"broker":"broker-1"}]}`))
	f.Add([]byte(`{"event":"assigned","position":"2/40","round":3}`))
	f.Add([]byte(`{"id":1,"protocol":1,"can":["defer"],"left":{"a":1},"bodies":["AA=="],"ready":true}`))
	f.Fuzz(func(t *testing.T, line []byte) {
		a, err := parse(line)
		if len(a.line) > 4*maxQuoted || !utf8.ValidString(a.line) || strings.ContainsFunc(a.line, unicode.IsControl) {
			t.Fatalf("unsafe quotation %q", a.line)
		}
		if err != nil || a.Error != nil {
			return
		}
		if len(a.Deliveries)+len(a.Positions)+len(a.Bodies) > len(line) {
			t.Fatalf("%d bytes gave more items than that", len(line))
		}
		var positions []string
		for _, op := range []string{OpHello, OpSend, OpFetch, OpReady, OpKept} {
			switch accepted := (expectation{op, 1}).check(a, []string{"broker-1"}) == nil; {
			case accepted && op == OpSend:
				positions = append(positions, a.Positions...)
			case accepted && op == OpFetch && len(a.Deliveries) > 0:
				positions = append(positions, a.Deliveries[0].Position)
			}
		}
		for _, position := range positions {
			stored := workload.ConsumerLine{ID: workload.ID{Producer: 1, Counter: 1}, Position: position}.AppendTo(nil)
			if lines, err := workload.ParseConsumerLines(stored); err != nil || len(lines) != 1 {
				t.Fatalf("the accepted position %q cannot be stored: %v", position, err)
			}
		}
	})
}
