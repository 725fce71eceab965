// Package propose finds examples for "pestle init --example" in a project's source files: in an
// OpenAPI document, in the routes of a web framework, or in the jobs of a worker. It matches the usual
// ways to write these, so each result is a guess. It runs nothing, and copies no variable's value
// that could be a secret.
//
//	code := propose.Read(os.DirFS("backend"), "backend")
//	api := propose.Service{Name: "api", Ports: []string{"8000"}, Code: []*propose.Tree{code}}
//	for _, p := range propose.For([]propose.Service{api}) {
//		fmt.Println(p.Source, p.Examples)
//	}
//
// It knows the routes of FastAPI, Flask, Django, Express, NestJS, Go's routers, Spring and Rails, and
// the jobs of Celery, RQ, Bull, BullMQ and Sidekiq. In each directory, the search ends after 20,000
// entries or 8 MiB, and skips files above 512 KiB.
package propose

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// Service is a service that runs the team's code.
type Service struct {
	Name    string
	Startup string // its command, followed by the scripts that the command names
	Env     map[string]string
	Ports   []string // inside its container
	Worker  bool     // it seems to take its work from a queue
	Topic   string   // the topic that its settings name, or ""
	Redis   string   // the host and port of the Redis server that it uses, or ""
	Code    []*Tree
}

// Proposal is one way to give the team's code a piece of work.
type Proposal struct {
	Service  string   `json:"service"`         // the service that gets the work
	Examples []string `json:"examples"`        // the values of --example; all but the last prepare it
	Source   string   `json:"source"`          // where it was found
	Notes    []string `json:"notes,omitempty"` // what to check or replace first

	rank int // the higher, the likelier it reaches a worker
}

// The ranks of the kinds of proposal. A route gains or loses less than rankStep by its details.
const (
	rankStep = 100

	rankGuess        = 1 * rankStep // it has a word that the user must replace
	rankRoute        = 2 * rankStep
	rankMessage      = 3 * rankStep
	rankJob          = 4 * rankStep
	rankQueuingRoute = 6 * rankStep
)

// mostProposals is the greatest length of the result of For.
const mostProposals = 3

// For returns up to three proposals, the best first.
func For(services []Service) (list []Proposal) {
	for _, s := range services {
		list = slices.Concat(list, s.requests(), s.jobs(), s.message())
	}
	slices.SortStableFunc(list, func(a, b Proposal) int { return cmp.Compare(b.rank, a.rank) })
	seen := map[string]bool{} // services that share their code have the same routes
	list = slices.DeleteFunc(list, func(p Proposal) bool {
		repeated := seen[p.Source]
		seen[p.Source] = true
		return repeated
	})
	return list[:min(len(list), mostProposals)]
}

// message proposes a message for the topic that a worker's settings name.
func (s Service) message() []Proposal {
	if !s.Worker || s.Topic == "" {
		return nil
	}
	return []Proposal{{
		Service: s.Name, Examples: []string{commandLine("publish", s.Topic, `{"id": "{id}"}`)}, rank: rankMessage,
		Source: "the topic " + s.Topic + " in the settings of " + s.Name,
		Notes:  []string{"Change the body to a message that " + s.Name + " accepts, and keep {id} in it."},
	}}
}

var (
	plainWord = regexp.MustCompile(`^[\w./:=@%+-]+$`)
	special   = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "`", "\\`", `$`, `\$`)
)

// commandLine joins words as a shell would read them. It uses double quotes, because the line itself
// is printed in single ones.
func commandLine(words ...string) string {
	quoted := slices.Clone(words)
	for i, word := range words {
		if !plainWord.MatchString(word) {
			quoted[i] = `"` + special.Replace(word) + `"`
		}
	}
	return strings.Join(quoted, " ")
}
