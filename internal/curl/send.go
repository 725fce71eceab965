package curl

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// This file makes requests, and passes on what the answers to earlier ones have said.

// MaxResponse is the number of bytes of a response that are read.
const MaxResponse = 1 << 20

// Answers holds the responses to some requests. The zero value has none.
type Answers struct {
	bodies  [][]byte
	cookies map[string]string
	last    string // describes the latest response

	insecure []string // the hosts whose certificates a request did not verify
}

var answerField = regexp.MustCompile(`\{answer\.([\w.-]+)\}`)

// fill replaces each {answer.FIELD} with that field of the latest answer that has it.
func (a Answers) fill(text string) (filled string, err error) {
	filled = answerField.ReplaceAllStringFunc(text, func(use string) string {
		for _, body := range slices.Backward(a.bodies) {
			if value := Fields(body)[answerField.FindStringSubmatch(use)[1]]; value != "" {
				return value
			}
		}
		err = fmt.Errorf("no earlier answer has a value for %s; the last one was: %.200s", use, cmp.Or(a.last, "none"))
		return ""
	})
	return filled, err
}

var pageTitle = regexp.MustCompile(`(?is)<title>(.+?)</title>`)

// Gist returns the body of a refusal on one line. Of an HTML page, it returns the title.
func Gist(body []byte) string {
	if title := pageTitle.FindSubmatch(body); title != nil {
		body = title[1]
	}
	return strings.Join(strings.Fields(string(body)), " ")
}

// Fields returns the texts and numbers of a JSON document by their paths, such as data.0.id. The path
// of a document that is only a text or a number is ".".
func Fields(document []byte) map[string]string {
	fields := map[string]string{}
	var walk func(path string, value any)
	walk = func(path string, value any) {
		switch v := value.(type) {
		case map[string]any:
			for name, member := range v {
				walk(path+"."+name, member)
			}
		case []any:
			for i, item := range v {
				walk(path+"."+strconv.Itoa(i), item)
			}
		case string, json.Number:
			fields[cmp.Or(strings.TrimPrefix(path, "."), ".")] = fmt.Sprint(v)
		}
	}
	decoder := json.NewDecoder(bytes.NewReader(document))
	decoder.UseNumber()
	var root any
	if decoder.Decode(&root) == nil {
		walk("", root)
	}
	return fields
}

// Build returns the request with the values of an input, of earlier answers and of
// the environment's variables. fill replaces the placeholders of the input.
func (r Request) Build(ctx context.Context, fill func(string) string, earlier Answers) (*http.Request, error) {
	var problems []error
	isListed := func(name string) bool { return slices.Contains(r.Variables, name) }
	complete := func(part, text string, isVariable func(string) bool) string {
		text, err := expandVariables(text, isVariable)
		if err != nil {
			problems = append(problems, fmt.Errorf("the %s %w", part, err))
		}
		text, err = earlier.fill(fill(text))
		problems = append(problems, err)
		return text
	}
	body := []byte(complete("body", r.Body, isListed))
	built, err := http.NewRequestWithContext(ctx, r.Method, complete("URL", r.URL, isListed), bytes.NewReader(body))
	if err != nil && r.Variables != nil { // the error would quote their values
		return nil, fmt.Errorf("the request to %s is invalid with the values of its variables", r.URL)
	}
	if err != nil {
		return nil, err
	}
	if r.Insecure || slices.Contains(earlier.insecure, built.URL.Hostname()) {
		built = built.WithContext(context.WithValue(ctx, insecureKey{}, true))
	}
	if json.Valid(body) {
		built.Header.Set("Content-Type", "application/json")
	}
	if password, has := built.URL.User.Password(); has {
		built.SetBasicAuth(built.URL.User.Username(), password)
	}
	for name, value := range r.Headers {
		built.Header.Set(name, complete("header "+name, value, func(string) bool { return true }))
	}
	if built.Header.Get("Accept-Encoding") != "identity" {
		built.Header.Del("Accept-Encoding") // the transport decodes only what it has asked for itself
	}
	addCookies(built, earlier.cookies)
	built.Host = cmp.Or(built.Header.Get("Host"), built.Host)
	return built, cmp.Or(problems...)
}

// Preparation makes the requests that precede inputs, such as a login. It is safe for concurrent use.
type Preparation struct {
	once, forEach []Request
	transport     http.RoundTripper

	mu     sync.Mutex
	shared *Answers // nil until the requests in once have been answered
	isWarm bool     // they have been answered at some time
}

// NewPreparation returns the Preparation for some requests. The first one that has {id}, and those
// after it, are made for each input.
func NewPreparation(requests []Request, transport http.RoundTripper) *Preparation {
	first := slices.IndexFunc(requests, func(r Request) bool { return strings.Contains(r.String(), "{id}") })
	if first < 0 {
		first = len(requests)
	}
	return &Preparation{once: requests[:first], forEach: requests[first:], transport: transport}
}

// Run makes the requests that an input still needs, and returns all answers.
func (p *Preparation) Run(ctx context.Context, fill func(string) string) (Answers, error) {
	shared, err := p.runOnce(ctx, fill)
	if err != nil {
		return Answers{}, err
	}
	return p.send(ctx, p.forEach, fill, shared)
}

// Forget makes the next Run repeat all requests, as an expired login needs.
func (p *Preparation) Forget() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.shared = nil
}

func (p *Preparation) runOnce(ctx context.Context, fill func(string) string) (Answers, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.shared != nil {
		return *p.shared, nil
	}
	if !p.isWarm && ctx.Err() == nil {
		var cancel func()
		ctx, cancel = outlastDeadline(ctx)
		defer cancel()
	}
	answers, err := p.send(ctx, p.once, fill, Answers{})
	if err == nil {
		p.shared = &answers
		p.isWarm = true
	}
	return answers, err
}

// coldAnswerWithin is the time that a service which may still be starting has for each attempt. It may
// listen long before it answers, and would then get all the copies of a request at once.
const coldAnswerWithin = 30 * time.Second

// outlastDeadline returns a context that ends after coldAnswerWithin, or if ctx is cancelled.
func outlastDeadline(ctx context.Context) (context.Context, func()) {
	longer, cancel := context.WithTimeout(context.WithoutCancel(ctx), coldAnswerWithin)
	stop := context.AfterFunc(ctx, func() {
		if errors.Is(ctx.Err(), context.Canceled) {
			cancel()
		}
	})
	return longer, func() {
		stop()
		cancel()
	}
}

// ErrUnanswered marks the error of a request that may succeed later.
var ErrUnanswered = errors.New("a request before the input has failed")

// send makes some requests in order. A refusal is no error, because a user may be registered already.
func (p *Preparation) send(ctx context.Context, requests []Request, fill func(string) string, earlier Answers) (Answers, error) {
	all := Answers{bodies: slices.Clone(earlier.bodies), cookies: map[string]string{}, last: earlier.last, insecure: slices.Clone(earlier.insecure)}
	maps.Copy(all.cookies, earlier.cookies)
	for _, r := range requests {
		built, err := r.Build(ctx, fill, all)
		if err != nil {
			return Answers{}, err
		}
		if r.Insecure {
			all.insecure = append(all.insecure, built.URL.Hostname())
		}
		path := built.URL.Path
		if usedIn(r.URL, r.Variables) != nil { // their values may be secret
			path = r.URL
		}
		response, err := p.exchange(built, r.Follows, all.cookies)
		if err != nil {
			return Answers{}, fmt.Errorf("%w: %s %s: %w", ErrUnanswered, r.Method, path, err)
		}
		body, err := io.ReadAll(io.LimitReader(response.Body, MaxResponse))
		response.Body.Close()
		all.last = fmt.Sprintf("HTTP %s to %s %s", response.Status, r.Method, path)
		if err != nil || response.StatusCode >= http.StatusInternalServerError {
			return Answers{}, fmt.Errorf("%w: %s", ErrUnanswered, all.last)
		}
		if response.StatusCode >= http.StatusBadRequest { // any other body may have a token
			all.last += ": " + Gist(body)
			continue
		}
		all.bodies = append(all.bodies, body)
		for _, cookie := range response.Cookies() {
			all.cookies[cookie.Name] = cookie.Value
		}
	}
	return all, nil
}

// ParseAll returns the requests of some curl commands, which cannot name files.
func ParseAll(commands []string) (requests []Request, err error) {
	noFile := func(string) ([]byte, error) { return nil, errors.New("write it into the command") }
	for i, command := range commands {
		r, err := Parse(command, noFile)
		if err != nil {
			return nil, fmt.Errorf("command %d: %w", i+1, err)
		}
		requests = append(requests, r)
	}
	return requests, nil
}
