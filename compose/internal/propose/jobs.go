package propose

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// This file recognises job libraries, and proposes commands that enqueue their jobs.

// Library is a job library.
type Library struct {
	Name  string
	Queue string // "Redis", "the database", or "" if it can use several kinds of queue

	command    *regexp.Regexp // matches the command of its worker
	dependency *regexp.Regexp // matches its entry in a list of dependencies
	jobs       func(Service) []Proposal
}

// The values of Library.Queue.
const (
	InRedis    = "Redis"
	InDatabase = "the database"
)

func libraries() []Library {
	library := func(name, queue, command, dependency string, jobs func(Service) []Proposal) Library {
		return Library{name, queue, regexp.MustCompile(command), regexp.MustCompile(`(?im)(^|["'/\s])(` + dependency + `)(["'\[=<>~\s]|$)`), jobs}
	}
	const never = `\b\B` // its workers are the team's own programs
	return []Library{
		library("Celery", "", `\bcelery\b.*\bworker\b`, `celery`, Service.celeryJobs),
		library("RQ", InRedis, `\brq ?worker\b`, `(django-)?rq`, Service.rqJobs),
		library("BullMQ", InRedis, never, `bullmq`, func(s Service) []Proposal { return s.bullJobs("bullmq") }),
		library("Bull", InRedis, never, `bull`, func(s Service) []Proposal { return s.bullJobs("bull") }),
		library("Sidekiq", InRedis, `\bsidekiq\b`, `sidekiq`, Service.sidekiqJobs),
		library("Asynq", InRedis, never, `asynq`, nil),
		library("arq", InRedis, `\barq `, `arq`, nil),
		library("Resque", InRedis, `\bresque:work`, `resque`, nil),
		library("Dramatiq", "", `\b(run)?dramatiq\b`, `dramatiq`, nil),
		library("pg-boss", InDatabase, never, `pg-boss`, nil),
		library("Graphile Worker", InDatabase, `\bgraphile-worker\b`, `graphile-worker`, nil),
		library("Procrastinate", InDatabase, `\bprocrastinate\b`, `procrastinate`, nil),
		library("River", InDatabase, never, `riverqueue/river`, nil),
		library("GoodJob", InDatabase, `\bgood_job\b`, `good_job`, nil),
		library("Solid Queue", InDatabase, `\bsolid_queue\b|bin/jobs\b`, `solid_queue`, nil),
		library("Delayed Job", InDatabase, `\bjobs:work\b`, `delayed_job\w*`, nil),
	}
}

// Library returns the job library that the service runs or depends on. Its name is "" if there is none.
func (s Service) Library() Library {
	all := libraries()
	for _, l := range all {
		if l.command.MatchString(s.Startup) {
			return l
		}
	}
	for _, l := range all {
		if len(s.search(manifest, "", l.dependency)) > 0 {
			return l
		}
	}
	return Library{}
}

var redisQueueCall = regexp.MustCompile(`(?i)\.(x_?add|x_?read_?group|b[lr]pop|brpoplpush|blmove)\(`)

// QueuesInRedis reports whether the service's own code uses a Redis list or stream as a queue.
func (s Service) QueuesInRedis() bool {
	return slices.ContainsFunc([]language{python, javascript, golang, java, ruby}, func(l language) bool {
		return len(s.search(l, "edis", redisQueueCall)) > 0
	})
}

// found is a match with its tree.
type found struct {
	match
	tree *Tree
}

func (s Service) search(l language, word string, pattern *regexp.Regexp) (list []found) {
	for _, t := range s.Code {
		for _, m := range t.search(l, word, pattern) {
			list = append(list, found{m, t})
		}
	}
	return list
}

func (s Service) jobs() []Proposal {
	if l := s.Library(); s.Worker && l.jobs != nil {
		return l.jobs(s)
	}
	return nil
}

// job proposes a command in the service's container. A job with parameters can carry the id.
func (s Service) job(what string, at found, parameters []field, words ...string) Proposal {
	p := Proposal{
		Service: s.Name, Source: what + " in " + at.tree.describe(at.place), rank: rankJob,
		Examples: []string{commandLine(append([]string{"docker", "compose", "exec", s.Name}, words...)...)},
	}
	if !strings.Contains(jsonObject(parameters), "{id}") {
		p.rank = rankGuess
		p.Notes = []string{"Pass {id} to the job, so that its effect can be told from that of other jobs."}
	}
	return p
}

// unknownJob proposes a command for a worker whose jobs were not found.
func (s Service) unknownJob(library string, words ...string) []Proposal {
	return []Proposal{{
		Service: s.Name, Source: "the command of " + s.Name + ", which runs " + library, rank: rankGuess,
		Examples: []string{commandLine(append([]string{"docker", "compose", "exec", s.Name}, words...)...)},
		Notes:    []string{"Replace JOB with the name of one of its jobs, and give it that job's arguments."},
	}}
}

var parameterWithType = regexp.MustCompile(`^(\w+)\s*(?::\s*([^=]+))?$`)

// parametersOf returns the positional parameters without a default.
func parametersOf(declared []string) (list []field) {
	for _, text := range declared {
		if m := parameterWithType.FindStringSubmatch(text); m != nil && m[1] != "self" {
			list = with(list, field{name: m[1], kind: m[2]})
		}
	}
	return list
}

func valuesOf(parameters []field) (values []string) {
	for _, p := range parameters {
		values = append(values, p.value())
	}
	return values
}

func pythonName(f *file, function string) string {
	return strings.ReplaceAll(strings.TrimPrefix(f.module(), "src/"), "/", ".") + "." + function
}

var (
	celeryApp   = regexp.MustCompile(`\bcelery\b.*\s(?:-A ?|--app[= ])([\w.:]+)`)
	celeryQueue = regexp.MustCompile(`\s(?:-Q ?|--queues[= ])([\w.-]+)`)
	celeryTask  = regexp.MustCompile(`@(?:\w+\.)*(?:shared_)?task\b((?s:.{0,400}?))\bdef (\w+)\(`)
	taskName    = regexp.MustCompile(`\bname\s*=\s*["']([\w.:-]+)`)
)

func (s Service) celeryJobs() (list []Proposal) {
	call := func(task, arguments string) []string {
		words := []string{"celery"}
		if app := find(celeryApp, s.Startup); app != "" {
			words = append(words, "-A", app)
		}
		words = append(words, "call", task, "--args", "["+arguments+"]")
		if queue := find(celeryQueue, s.Startup); queue != "" {
			words = append(words, "--queue", queue)
		}
		return words
	}
	for _, m := range s.search(python, "task", celeryTask) {
		name, parameters := cmp.Or(find(taskName, m.groups[1]), pythonName(m.file, m.groups[2])), parametersOf(m.arguments())
		list = append(list, s.job("the Celery task "+name, m, parameters, call(name, strings.Join(valuesOf(parameters), ", "))...))
	}
	if list == nil {
		return s.unknownJob("Celery", call("JOB", `"{id}"`)...)
	}
	return list
}

var (
	rqCommand = regexp.MustCompile(`\brq ?worker\b(.*)`)
	rqOption  = regexp.MustCompile(`\s(?:-[ucnwP]|--(?:url|config|name|worker-class|path|serializer|logging_level)) \S+|\s-\S+`)
	rqJob     = regexp.MustCompile(`\.enqueue\(\s*["']?([\w.]+)|@(?:\w+\.)?job\b.*\s+def (\w+)`)
	firstWord = regexp.MustCompile(`^\s*([\w.-]+)`)
)

func (s Service) rqJobs() (list []Proposal) {
	queue := cmp.Or(find(firstWord, rqOption.ReplaceAllString(find(rqCommand, s.Startup), "")), "default")
	enqueue := func(function string, values []string) []string {
		words := []string{"rq", "enqueue", "--url", "redis://" + cmp.Or(s.Redis, "redis:6379"), "--queue", queue, function}
		variable := s.redisVariable()
		switch {
		case strings.Contains(s.Startup, "manage.py"):
			words = []string{"python", "manage.py", "rqenqueue", "--queue", queue, function}
		case variable != "": // the URL may hold a password
			words = []string{"sh", "-c", `exec rq enqueue --url "$` + variable + `" "$@"`, "-", "--queue", queue, function}
		}
		for _, value := range values {
			words = append(words, strings.Trim(value, `"`))
		}
		return words
	}
	for _, m := range s.search(python, "", rqJob) {
		name := lastName(m.groups[1] + m.groups[2])
		if p, defined := m.tree.define(m.place, "", name); defined {
			_, declared, _ := strings.Cut(p.block(), "(")
			function, parameters := pythonName(p.file, name), parametersOf(split(declared))
			list = append(list, s.job("the RQ job "+function, found{match{place: p}, m.tree}, parameters, enqueue(function, valuesOf(parameters))...))
		}
	}
	if list == nil {
		return s.unknownJob("RQ", enqueue("JOB", []string{"{id}"})...)
	}
	return list
}

var variableName = regexp.MustCompile(`^[A-Za-z_]\w*$`)

// redisVariable returns the name of a variable with a Redis URL, or "".
func (s Service) redisVariable() string {
	for _, name := range slices.Sorted(maps.Keys(s.Env)) {
		if strings.HasPrefix(s.Env[name], "redis://") && variableName.MatchString(name) && !strings.Contains(name, "CACHE") {
			return name
		}
	}
	return ""
}

var (
	bullQueue  = regexp.MustCompile(`(?:new\s+(?:\w+\.)?(?:Queue|Bull|Worker)(?:<[^()]*>)?|@Processor)\(`)
	bullFields = regexp.MustCompile(`\{([^{}]*)\}\s*=\s*job\.data\b`)
	bullField  = regexp.MustCompile(`\bjob\.data\.(\w+)`)
	bullName   = regexp.MustCompile(`(?:\.process|@Process)\(\s*["']([\w.:-]+)`)
)

// bullJobs proposes a script for Bull or BullMQ, given the name of the package.
func (s Service) bullJobs(module string) (list []Proposal) {
	var fields []field
	for _, m := range s.search(javascript, "job.data", regexp.MustCompile(`^`)) {
		for _, name := range append(destructured(bullFields, m.file.text), findAll(bullField, m.file.text)...) {
			fields = with(fields, field{name: name})
		}
	}
	if fields == nil {
		fields = []field{{name: "id"}}
	}
	url := quoteIfAny("redis://" + cmp.Or(s.Redis, "redis:6379"))
	if variable := s.redisVariable(); variable != "" {
		url = "process.env." + variable
	}
	name := ""
	if named := s.search(javascript, "rocess(", bullName); len(named) > 0 {
		name = quoteIfAny(named[0].groups[1]) + ", "
	}
	for _, m := range s.search(javascript, "", bullQueue) {
		queue := m.tree.text(m.arguments()[0])
		if !plainWord.MatchString(queue) {
			continue
		}
		script := fmt.Sprintf(`new (require("bull"))(%q, %s).add(%s%s)`, queue, url, name, jsonObject(fields))
		if module == "bullmq" {
			script = fmt.Sprintf(`new (require("bullmq").Queue)(%q, {connection: new (require("ioredis"))(%s)}).add(%[1]q, %[3]s)`, queue, url, jsonObject(fields))
		}
		p := s.job("", m, fields, "node", "-e", script+".then(() => process.exit())")
		p.Source = "the queue " + queue + " of " + s.Name // both of its ends name it
		list = append(list, p)
	}
	return list
}

var (
	sidekiqJob  = regexp.MustCompile(`(?m)^\s*class ([\w:]+)(?: < (ApplicationJob|ActiveJob::Base)|.*\s+include Sidekiq::)(?s:.*?)def perform[( ]`)
	sidekiqFile = regexp.MustCompile(`\s(?:-r|--require) (\S+\.rb)`)
)

func (s Service) sidekiqJobs() (list []Proposal) {
	run := func(script string) []string {
		if name := find(sidekiqFile, s.Startup); name != "" {
			return []string{"bundle", "exec", "ruby", "-r", name, "-e", script}
		}
		return []string{"bundle", "exec", "rails", "runner", script}
	}
	for _, m := range s.search(ruby, "def perform", sidekiqJob) {
		method, parameters := "perform_async", parametersOf(m.arguments())
		if m.groups[2] != "" {
			method = "perform_later"
		}
		script := fmt.Sprintf("%s.%s(%s)", m.groups[1], method, strings.Join(valuesOf(parameters), ", "))
		list = append(list, s.job("the Sidekiq job "+m.groups[1], m, parameters, run(script)...))
	}
	if list == nil {
		return s.unknownJob("Sidekiq", run(`JOB.perform_async("{id}")`)...)
	}
	return list
}
