package learn

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"pestle/internal/curl"
)

// This file reads the values of pestle init --example.

// Preparation is a command that runs with the image, variables and volumes of a Compose service.
type Preparation struct {
	Service string
	Command []string
}

// Example is one piece of work. Exactly one of Request, Command and Topic is set.
type Example struct {
	IDForms []string // the forms of {id} to try, in order

	Prepare []Preparation // these run once, before the services start

	Before  []curl.Request
	Request *curl.Request

	Service string // where Command runs
	Command []string

	Topic, Body string
	Names       map[string]string // the literal names of the topic, by their key in a scenario
}

const forms = `an example has one of these forms:
  curl -d '{"order": "{id}"}' http://SERVICE:PORT/PATH
  docker compose exec SERVICE COMMAND {id}
  publish TOPIC [group=NAME] '{"order": "{id}"}'`

var typedID = regexp.MustCompile(`\{id:(text|uuid|integer)\}`)

// ParseExample reads an example, which commands and then requests that prepare it may precede.
func ParseExample(texts []string, readFile func(string) ([]byte, error)) (e Example, err error) {
	e.IDForms = []string{"", "uuid", "integer"}
	for i, text := range texts {
		if m := typedID.FindStringSubmatch(text); m != nil {
			e.IDForms = []string{strings.TrimPrefix(m[1], "text")}
		}
		if err := e.add(typedID.ReplaceAllString(text, "{id}"), i == len(texts)-1, readFile); err != nil {
			return e, fmt.Errorf("--example %.60q: %w", text, err)
		}
	}
	body := e.Body
	if e.Request != nil {
		body = e.Request.Body
	}
	if len(e.IDForms) > 1 && bareID.MatchString(body) {
		e.IDForms = []string{"integer"}
	}
	return e, nil
}

// bareID matches a value of JSON that is only {id}, without quotes.
var bareID = regexp.MustCompile(`"\s*:\s*\{id\}\s*[,}]`)

func (e *Example) add(text string, isInput bool, readFile func(string) ([]byte, error)) error {
	words, err := curl.Words(text)
	if err != nil {
		return err
	}
	exec := slices.IndexFunc(words, func(word string) bool { return word == "exec" || word == "run" })
	switch {
	case len(words) > 0 && words[0] == "curl":
		request, err := curl.Parse(text, readFile)
		if e.Request != nil {
			e.Before = append(e.Before, *e.Request)
		}
		e.Request = &request
		if err == nil && isInput {
			return e.checkInput()
		}
		return err
	case e.Request != nil:
		return errors.New("it follows a request, but only requests can prepare each other; put a command such as a migration first")
	case len(words) > 2 && words[0] == "publish" && !isInput:
		return errors.New("a message cannot prepare an example, so it must be the last one")
	case len(words) > 2 && words[0] == "publish" && hasLostQuotes(text, words):
		return fmt.Errorf("as in a shell, its message becomes %.60s; to keep the double quotes, put the message in single quotes", words[len(words)-1])
	case len(words) > 2 && words[0] == "publish":
		return e.setMessage(words[1:])
	case exec > 0 && slices.Contains([]string{"docker", "docker-compose", "podman"}, words[0]):
		return e.setCommand(words[exec+1:], isInput)
	}
	return errors.New(forms)
}

// hasLostQuotes reports whether an example has a JSON object whose quotes are missing from its parsed words.
func hasLostQuotes(text string, words []string) bool {
	return objectStart.MatchString(text) && !strings.Contains(strings.Join(words, " "), `"`)
}

var objectStart = regexp.MustCompile(`\{\s*"`)

// checkInput refuses what only the requests before an input can have in a scenario.
func (e *Example) checkInput() error {
	isInsecure := func(r curl.Request) bool { return r.Insecure && strings.HasPrefix(r.URL, "https:") }
	switch {
	case e.Request.Variables != nil:
		return fmt.Errorf("the last example can have a variable only in a header; write the value of $%s", e.Request.Variables[0])
	case isInsecure(*e.Request) && !slices.ContainsFunc(e.Before, isInsecure):
		return errors.New("the last example takes --insecure from an earlier request to its host; add one, such as --example 'curl -k https://SERVICE:PORT/'")
	}
	e.Request.Insecure = false // as in a run, it depends on the earlier requests
	return nil
}

func (e *Example) setMessage(words []string) error {
	e.Topic = words[0]
	e.Body = words[len(words)-1]
	e.Names = map[string]string{}
	for _, word := range words[1 : len(words)-1] {
		key, name, found := strings.Cut(word, "=")
		if !found {
			return errors.New("its message must be one word, so put that in quotes")
		}
		e.Names[key] = name
	}
	if !strings.Contains(e.Body, "{id}") {
		return errors.New("its message needs {id} in a field that reaches the result")
	}
	return nil
}

func (e *Example) setCommand(words []string, isInput bool) error {
	for len(words) > 0 && slices.Contains([]string{"-T", "-i", "-t", "-it", "--rm", "--no-deps"}, words[0]) {
		words = words[1:]
	}
	if len(words) < 2 || strings.HasPrefix(words[0], "-") {
		return errors.New("write docker compose exec SERVICE COMMAND, without options")
	}
	hasID := strings.Contains(strings.Join(words, " "), "{id}")
	switch {
	case isInput && !hasID:
		return errors.New("its command needs {id} in a value that reaches the result")
	case isInput:
		e.Service = words[0]
		e.Command = words[1:]
	case hasID:
		return errors.New("a command before the last example runs only once, so it cannot have {id}")
	default:
		e.Prepare = append(e.Prepare, Preparation{Service: words[0], Command: words[1:]})
	}
	return nil
}

// Script returns the command as a line of a shell, with the variable id in the place of {id}.
func (e Example) Script() string {
	var words []string
	for _, word := range e.Command {
		parts := strings.Split(word, "{id}")
		for i, part := range parts {
			if part != "" || word == "" {
				parts[i] = curl.Quote(part)
			}
		}
		words = append(words, strings.Join(parts, `"$id"`))
	}
	return strings.Join(words, " ")
}
