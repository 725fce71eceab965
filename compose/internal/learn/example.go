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

// Example is one piece of work. Exactly one of Request, Command and Topic is set.
type Example struct {
	IDForms []string // the forms of {id} to try, in order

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

// ParseExample reads an example, which requests that prepare it may precede.
func ParseExample(texts []string, readFile func(string) ([]byte, error)) (e Example, err error) {
	e.IDForms = []string{"", "uuid", "integer"}
	for i, text := range texts {
		if m := typedID.FindStringSubmatch(text); m != nil {
			e.IDForms = []string{strings.TrimPrefix(m[1], "text")}
		}
		if err := e.add(typedID.ReplaceAllString(text, "{id}"), readFile); err != nil {
			return e, fmt.Errorf("--example %.60q: %w", text, err)
		}
		if len(texts) > 1 && (e.Command != nil || e.Topic != "") {
			return e, fmt.Errorf("--example number %d is no curl command; only requests can prepare each other", i+1)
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

func (e *Example) add(text string, readFile func(string) ([]byte, error)) error {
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
		return err
	case len(words) > 2 && words[0] == "publish":
		return e.setMessage(words[1:])
	case exec > 0 && slices.Contains([]string{"docker", "docker-compose", "podman"}, words[0]):
		return e.setCommand(words[exec+1:])
	}
	return errors.New(forms)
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

func (e *Example) setCommand(words []string) error {
	for len(words) > 0 && slices.Contains([]string{"-T", "-i", "-t", "-it", "--rm", "--no-deps"}, words[0]) {
		words = words[1:]
	}
	if len(words) < 2 || strings.HasPrefix(words[0], "-") {
		return errors.New("write docker compose exec SERVICE COMMAND, without options")
	}
	e.Service = words[0]
	e.Command = words[1:]
	if !strings.Contains(strings.Join(e.Command, " "), "{id}") {
		return errors.New("its command needs {id} in a value that reaches the result")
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
