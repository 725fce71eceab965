package curl

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"
)

func parse(command string) (Request, error) {
	return Parse(command, func(name string) ([]byte, error) { return []byte(`{"from": "` + name + `"}` + "\n"), nil })
}

func TestParse(t *testing.T) {
	type headers = map[string]string
	for command, want := range map[string]Request{
		`curl -d "{\"email\": \"{id}@example.org\"}" http://api:8000/signup`: {Method: "POST", URL: "http://api:8000/signup", Headers: headers{}, Body: `{"email": "{id}@example.org"}`},
		"curl -sSXPUT api/x \\\n -H \"x-key: $KEY\" --json '{\"n\": {id}}'":  {Method: "PUT", URL: "http://api/x", Headers: headers{"X-Key": "${KEY}", "Accept": "application/json", "Content-Type": "application/json"}, Body: `{"n": {id}}`},
		`curl api --data-urlencode 'to={id} x' -d b=1`:                       {Method: "POST", URL: "http://api", Headers: headers{"Content-Type": "application/x-www-form-urlencoded"}, Body: "to={id}+x&b=1"},
		`curl -G -d q={id} 'api/?a=1' -u u:p -o /dev/null`:                   {Method: "GET", URL: "http://api/?a=1&q={id}", Headers: headers{"Authorization": "Basic dTpw"}, Body: ""},
		`curl api -d @order.json`:                                            {Method: "POST", URL: "http://api", Headers: headers{}, Body: `{"from": "order.json"}`},
	} {
		if got, err := parse(command); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s\ngot  %+v, %v\nwant %+v", command, got, err, want)
		}
	}
}

func TestParseSaysWhatIsWrong(t *testing.T) {
	for command, want := range map[string]string{
		`curl -d '{ api`:                 "quotes",
		`curl api | jq`:                  "one command",
		`curl api/$(date)`:               "only a shell",
		`curl -F a=@b api`:               `option "-F"`,
		`curl -d {"a": 1} api`:           "in quotes",
		`curl -H 'Accept' api/x`:         "no colon",
		`curl $BASE/x`:                   "starts with a variable",
		`curl api --data-urlencode a=$B`: "use -d",
		`curl -s`:                        "no URL",
	} {
		if _, err := parse(command); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", command, err, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(`curl -sXPUT -H "a: $B" -d '{"it'\''s": "{id}"}' api/x`)
	f.Fuzz(func(t *testing.T, command string) {
		first, err := parse(command)
		if err != nil || strings.ContainsAny(command, "\r\x00") || strings.Contains(command, "$'") {
			return
		}
		if again, err := parse(first.String()); err == nil && again.Body != first.Body {
			t.Errorf("the body %q came back as %q", first.Body, again.Body)
		}
	})
}

func TestPreparationPassesOnAnswersAndCookies(t *testing.T) {
	var paths []string
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		paths = append(paths, r.URL.Path)
		switch r.URL.Path {
		case "/register":
			http.Error(w, `{"token": "none"}`, http.StatusConflict)
		case "/login":
			http.SetCookie(w, &http.Cookie{Name: "session", Value: "s"})
			fmt.Fprint(w, `{"data": {"token": "t"}}`)
		default:
			fmt.Fprintf(w, `{"id": %d}`, len(paths))
		}
	}))
	defer server.Close()
	p := NewPreparation([]Request{{URL: server.URL + "/login"}, {URL: server.URL + "/register"}, {URL: server.URL + "/order/{id}"}}, http.DefaultTransport)
	fill := strings.NewReplacer("{id}", "a").Replace
	input := Request{URL: "http://api/{answer.id}/{answer.data.token}"}
	for _, want := range []string{"/3/t session=s", "/4/t session=s"} {
		answers, err := p.Run(t.Context(), fill)
		if err != nil {
			t.Fatal(err)
		}
		built, err := input.Build(t.Context(), fill, answers)
		if err != nil {
			t.Fatal(err)
		}
		if got := built.URL.Path + " " + built.Header.Get("Cookie"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		if _, err := (Request{URL: "http://api/{answer.token}"}).Build(t.Context(), fill, answers); err == nil {
			t.Error("the field of a refusal was used")
		}
	}
	if got, want := strings.Join(paths, " "), "/login /register /order/a /order/a"; got != want {
		t.Errorf("got the requests %q, want %q", got, want)
	}
}

func TestTheGistOfAPageIsItsTitle(t *testing.T) {
	for body, want := range map[string]string{
		"<html><TITLE>DisallowedHost\n at /orders</TITLE><p>…": "DisallowedHost at /orders",
		"{\n  \"error\": \"no\"\n}":                            `{ "error": "no" }`,
	} {
		if got := Gist([]byte(body)); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
