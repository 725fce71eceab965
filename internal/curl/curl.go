// Package curl reads a request from a curl command, and makes such requests. It never runs a shell or curl.
//
//	request, err := curl.Parse(`curl -d '{"order": "{id}"}' http://api:8000/orders`, os.ReadFile)
package curl

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"
)

// Request is a request whose texts may have placeholders.
type Request struct {
	Method, URL string
	Headers     map[string]string
	Body        string

	Variables []string // the names for which ${NAME} in the URL or the body is a variable, and no literal text
	Follows   bool     // a Preparation follows its redirects
	Insecure  bool     // its server's certificate is not verified
}

// Words splits one command as a shell would. A variable stays in its place, as ${NAME}.
func Words(command string) (words []string, err error) {
	file, err := syntax.NewParser().Parse(strings.NewReader(command), "")
	if err != nil {
		return nil, fmt.Errorf("its quotes or brackets are incomplete: %w", err)
	}
	errNotSimple := errors.New("it must be one command, without a pipe, a redirection or an assignment")
	if len(file.Stmts) != 1 || len(file.Stmts[0].Redirs) > 0 {
		return nil, errNotSimple
	}
	call, isCall := file.Stmts[0].Cmd.(*syntax.CallExpr)
	if !isCall || len(call.Assigns) > 0 {
		return nil, errNotSimple
	}
	for _, word := range call.Args {
		text, err := literal(word.Parts, false)
		if err != nil {
			return nil, err
		}
		words = append(words, text)
	}
	return words, nil
}

var (
	escaped       = regexp.MustCompile(`(?s)\\(.)`)
	escapedQuoted = regexp.MustCompile("\\\\([\"$`\\\\])")
)

// literal returns the text of a word, or of its part between double quotes.
func literal(parts []syntax.WordPart, quoted bool) (text string, err error) {
	for _, part := range parts {
		var piece string
		switch p := part.(type) {
		case *syntax.Lit:
			piece = escaped.ReplaceAllString(p.Value, "$1")
			if quoted {
				piece = escapedQuoted.ReplaceAllString(p.Value, "$1")
			}
		case *syntax.SglQuoted:
			piece, err = expand.Literal(nil, &syntax.Word{Parts: []syntax.WordPart{p}})
		case *syntax.DblQuoted:
			piece, err = literal(p.Parts, true)
		case *syntax.ParamExp:
			if p.Param == nil || p.Exp != nil || p.Repl != nil || p.Slice != nil {
				return "", errors.New("it changes a variable's value; write only $NAME")
			}
			piece = "${" + p.Param.Value + "}"
		default:
			err = errors.New("it has a part that only a shell can work out, such as $(…); write its value")
		}
		if err != nil {
			return "", err
		}
		text += piece
	}
	return text, nil
}

// The options of curl. Those that are ignored concern only curl's output or patience.
var (
	shortOptions = map[byte]string{
		'X': "request", 'H': "header", 'd': "data", 'u': "user", 'b': "cookie", 'A': "user-agent", 'e': "referer", 'G': "get",
		's': "silent", 'S': "show-error", 'i': "include", 'v': "verbose", 'f': "fail", 'L': "location", 'g': "globoff",
		'o': "output", 'w': "write-out", 'm': "max-time", 'c': "cookie-jar", 'k': "insecure",
	}
	switches = strings.Fields("get silent show-error include verbose fail fail-with-body location globoff compressed http1.1 insecure")
	ignored  = strings.Fields("output write-out max-time connect-timeout retry cookie-jar")
)

// parser holds what the options so far have said.
type parser struct {
	Request
	data      []string
	inQuery   bool
	asJSON    bool
	variables []string // those of the whole command
	readFile  func(string) ([]byte, error)
}

// Parse returns the request of a curl command. readFile reads the files that it names with @.
func Parse(command string, readFile func(string) ([]byte, error)) (Request, error) {
	words, err := Words(command)
	if err != nil {
		return Request{}, err
	}
	if len(words) == 0 || words[0] != "curl" {
		return Request{}, errors.New("it must start with curl")
	}
	p := &parser{Request: Request{Headers: map[string]string{}}, variables: Variables(command), readFile: readFile}
	for rest := words[1:]; len(rest) > 0; {
		var name, value string
		name, value, rest = nextOption(rest)
		if err := p.apply(name, value); err != nil {
			return Request{}, err
		}
	}
	return p.complete()
}

// nextOption returns the long name and the value of the first option, and the words after it.
func nextOption(words []string) (name, value string, rest []string) {
	word := words[0]
	rest = words[1:]
	attached := ""
	switch {
	case strings.HasPrefix(word, "--"):
		name = word[2:]
	case len(word) > 1 && word[0] == '-':
		name = cmp.Or(shortOptions[word[1]], word[:2])
		attached = word[2:]
	default:
		return "url", word, rest
	}
	isSwitch := slices.Contains(switches, name)
	switch {
	case isSwitch && attached != "":
		return name, "", append([]string{"-" + attached}, rest...)
	case isSwitch || attached != "" || len(rest) == 0:
		return name, attached, rest
	}
	return name, rest[0], rest[1:]
}

func (p *parser) apply(name, value string) error {
	switch name {
	case "url":
		if p.URL != "" {
			return fmt.Errorf("it has both %q and %q as its URL; put a value with spaces in quotes", p.URL, value)
		}
		p.URL = value
	case "request":
		p.Method = strings.ToUpper(value)
	case "header":
		header, text, found := strings.Cut(value, ":")
		if !found {
			header, found = strings.CutSuffix(value, ";") // curl's form of an empty header
		}
		if !found {
			return fmt.Errorf("its header %q has no colon", value)
		}
		p.Headers[http.CanonicalHeaderKey(strings.TrimSpace(header))] = strings.TrimSpace(text)
	case "user-agent", "referer":
		p.Headers[http.CanonicalHeaderKey(name)] = value
	case "cookie":
		if strings.Contains(value, "=") { // otherwise it names a file, and cookies are kept anyway
			p.Headers["Cookie"] = value
		}
	case "user":
		if strings.Contains(value, "${") {
			return errors.New("its login has a variable; write -H 'Authorization: Basic ${NAME}' instead")
		}
		p.Headers["Authorization"] = "Basic " + base64.StdEncoding.EncodeToString([]byte(value))
	case "json":
		p.asJSON = true
		return p.addData(value)
	case "data", "data-ascii", "data-binary":
		return p.addData(value)
	case "data-raw":
		p.data = append(p.data, value)
	case "data-urlencode":
		if usedIn(value, p.variables) != nil {
			return errors.New("its --data-urlencode has a variable; use -d, and give the variable the encoded value")
		}
		p.data = append(p.data, encodeField(value))
	case "get":
		p.inQuery = true
	case "location":
		p.Follows = true
	case "insecure":
		p.Insecure = true
	default:
		if !slices.Contains(switches, name) && !slices.Contains(ignored, name) {
			return fmt.Errorf("Pestle does not know curl's option %q; it knows -X, -H, -d, --json, --data-urlencode, -G, -L, -k, -u and -b", name) //nolint:staticcheck // it is a name
		}
	}
	return nil
}

func (p *parser) addData(value string) error {
	if file, isFile := strings.CutPrefix(value, "@"); isFile {
		content, err := p.readFile(file)
		if err != nil {
			return fmt.Errorf("read its body: %w", err)
		}
		value = strings.TrimSpace(string(content))
	}
	p.data = append(p.data, value)
	return nil
}

var encodedPlaceholder = regexp.MustCompile(`%7B([\w.]+)%7D`)

// encodeField encodes the value of name=value for a form, and keeps its placeholders.
func encodeField(field string) string {
	at := strings.Index(field, "=") + 1
	return field[:at] + encodedPlaceholder.ReplaceAllString(url.QueryEscape(field[at:]), "{$1}")
}

var placeholder = regexp.MustCompile(`\$?\{[\w.]+\}`)

func (p *parser) complete() (Request, error) {
	if p.URL == "" {
		return Request{}, errors.New("it has no URL")
	}
	if strings.HasPrefix(p.URL, "${") {
		return Request{}, errors.New("its URL starts with a variable; write the scheme and the host")
	}
	if p.asJSON {
		for _, header := range []string{"Accept", "Content-Type"} {
			p.Headers[header] = cmp.Or(p.Headers[header], "application/json")
		}
	}
	if !strings.Contains(p.URL, "://") {
		p.URL = "http://" + p.URL
	}
	p.Body = strings.Join(p.data, "&")
	p.Variables = usedIn(p.URL+p.Body, p.variables)
	if p.inQuery && p.Body != "" {
		separator := "?"
		if strings.Contains(p.URL, "?") {
			separator = "&"
		}
		p.URL += separator + p.Body
		p.Body = ""
	}
	if p.Body == "" {
		p.Method = cmp.Or(p.Method, http.MethodGet)
		return p.Request, nil
	}
	p.Method = cmp.Or(p.Method, http.MethodPost)
	if isJSON := json.Valid([]byte(placeholder.ReplaceAllString(p.Body, "1"))); !isJSON { // Build declares JSON itself
		p.Headers["Content-Type"] = cmp.Or(p.Headers["Content-Type"], "application/x-www-form-urlencoded")
	}
	return p.Request, nil
}

// String returns a curl command from which Parse returns the request again.
func (r Request) String() string {
	words := []string{"curl", "-X", Quote(r.Method), r.quoteAroundVariables(r.URL)}
	if r.Follows {
		words = append(words, "--location")
	}
	if r.Insecure {
		words = append(words, "--insecure")
	}
	for _, name := range slices.Sorted(maps.Keys(r.Headers)) {
		words = append(words, "-H", Quote(name+": "+r.Headers[name]))
	}
	if r.Body != "" {
		words = append(words, "--data-raw", r.quoteAroundVariables(r.Body))
	}
	return strings.Join(words, " ")
}

var plainWord = regexp.MustCompile(`^[\w./:@=,+-]+$`)

// Quote returns a text as one word of a shell.
func Quote(text string) string {
	if plainWord.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
