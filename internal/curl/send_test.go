package curl

import (
	"cmp"
	"compress/gzip"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// mirror answers with the parts of a request, compressed if that is allowed. The path /STATUS redirects.
func mirror(w http.ResponseWriter, r *http.Request) {
	if status, err := strconv.Atoi(r.URL.Path[1:]); err == nil {
		http.SetCookie(w, &http.Cookie{Name: "session", Value: "new"})
		w.Header().Set("Location", cmp.Or(r.URL.Query().Get("to"), r.URL.Path))
		w.WriteHeader(status)
		fmt.Fprint(w, `{"request": "not followed"}`)
		return
	}
	var out io.Writer = w
	if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
		w.Header().Set("Content-Encoding", "gzip")
		compressed := gzip.NewWriter(w)
		defer func() { _ = compressed.Close() }()
		out = compressed
	}
	body, _ := io.ReadAll(r.Body)
	_ = json.NewEncoder(out).Encode(map[string]any{
		"request": fmt.Sprintf("%s %s %s", r.Method, r.URL, body), "header": r.Header, "empty": len(r.Header["X-Empty"]),
	})
}

func unchanged(text string) string { return text }

// logIn makes the request of a command, after writing and reading it as a generated scenario does.
func logIn(t *testing.T, command string) (Answers, error) {
	t.Helper()
	first, err := parse(command)
	if err != nil {
		t.Fatal(err)
	}
	stored, err := ParseAll([]string{first.String()})
	if err != nil {
		t.Fatal(err)
	}
	return NewPreparation(stored, Transport{}).Run(t.Context(), unchanged)
}

func TestTheFormsOfALogin(t *testing.T) {
	t.Setenv("WORD", "sesame")
	t.Setenv("UNSET", "")
	server := httptest.NewServer(http.HandlerFunc(mirror))
	defer server.Close()
	for _, test := range []struct{ arguments, field, want string }{
		{`/ --compressed -H 'Accept-Encoding: gzip, br' -d a`, "request", "POST / a"},
		{`/ -H 'X-Empty;'`, "empty", "1"},
		{`/ --json {}`, "header.Accept.0", "application/json"},
		{`/ -H 'Accept: text/*' --json {}`, "header.Accept.0", "text/*"},
		{`/?q=$WORD -d "it's $WORD"`, "request", "POST /?q=sesame it's sesame"},
		{`/ -d '$WORD ${WORD}'`, "request", "POST / $WORD ${WORD}"},
		{`/ -d $UNSET`, "request", "the body has the variable ${UNSET}, which is not set; set it"},
		{`/307?to=/in -d a`, "request", "not followed"},
		{`/307?to=/in -L -d a`, "request", "POST /in a"},
		{`/302?to=/in -L -d a`, "request", "GET /in "},
		{`/302?to=/in -L -b 'a=b; session=old'`, "header.Cookie.0", "a=b; session=new"},
		{`/308?to=http://localhost:1/in -L -H 'Host: localhost:1' -d a`, "request", "POST /in a"},
		{`/307?to=http://localhost:1/in -L`, "request", "not followed"},
		{`/307 -L`, "request", ErrUnanswered.Error() + ": GET /307: it was redirected 20 times"},
	} {
		answers, err := logIn(t, "curl "+server.URL+test.arguments)
		got, _ := answers.fill("{answer." + test.field + "}")
		if err != nil {
			got = err.Error()
		}
		if got != test.want {
			t.Errorf("%s: got %q, want %q", test.arguments, got, test.want)
		}
	}
}

func TestInsecureAppliesToItsHostOnly(t *testing.T) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(mirror))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	if _, err := logIn(t, "curl "+server.URL); err == nil {
		t.Error("an unknown certificate was accepted without --insecure")
	}
	answers, err := logIn(t, "curl -sk "+server.URL)
	if err != nil {
		t.Fatal(err)
	}
	for host, want := range map[string]bool{"127.0.0.1": true, "localhost": false} {
		input, _ := Request{URL: strings.Replace(server.URL, "127.0.0.1", host, 1)}.Build(t.Context(), unchanged, answers)
		response, err := Transport{}.RoundTrip(input)
		if err == nil {
			response.Body.Close()
		}
		if (err == nil) != want {
			t.Errorf("an input to %s: got the error %v", host, err)
		}
	}
}

// slowStarter answers each request after 20 s.
type slowStarter struct{}

func (slowStarter) RoundTrip(r *http.Request) (*http.Response, error) {
	select {
	case <-r.Context().Done():
		return nil, r.Context().Err()
	case <-time.After(20 * time.Second):
		return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody, Request: r}, nil
	}
}

func TestOnlyTheFirstPreparationOutlastsItsInput(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := NewPreparation([]Request{{Method: http.MethodPost, URL: "http://api/batches"}}, slowStarter{})
		try := func() error {
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			defer cancel()
			_, err := p.Run(ctx, unchanged)
			return err
		}
		if err := try(); err != nil {
			t.Errorf("the first try: %v", err)
		}
		p.Forget()
		if try() == nil {
			t.Error("a later try has waited beyond its deadline")
		}
	})
}
