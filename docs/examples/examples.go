// Package examples holds the example applications, client programs and system file that pestle init writes.
package examples

import "embed"

// DescribedSystem is the system of the example system file, and the name of its subdirectory.
const DescribedSystem = "beanstalkd"

// Example names a program's file, and the system that it is written for.
type Example struct{ Program, System string }

// Client is an example of a client program.
type Client struct {
	Example
	Language string
	Dir      string // its subdirectory of own-client
}

// Clients lists the client programs. The first of each language is its default.
var Clients = []Client{
	{Example{"client.py", "pestle"}, "python", "python"},
	{Example{"client.py", "kafka"}, "python", "python-kafka"},
	{Example{"client.js", "pestle"}, "node", "node"},
	{Example{"Client.java", "kafka"}, "java", "java"},
}

// Applications lists the applications by the name of their subdirectory of application.
var Applications = map[string]Example{
	"go":     {"main.go", "pestle"},
	"python": {"app.py", "pestle"},
	"celery": {"tasks.py", "rabbitmq"},
	"outbox": {"shop.py", "redis"},
	"jobs":   {"jobs.py", "none"},
	"java":   {"Copier.java", "kafka"},
}

// Files holds the examples, by their paths below this directory.
//
//go:embed application/*/*.go application/*/*.py application/*/*.java application/*/app.yaml application/*/requirements.txt
//go:embed application/compose/compose.yaml
//go:embed beanstalkd/client.py beanstalkd/*.yaml
//go:embed own-client/*/own-client.yaml own-client/*/client.py own-client/java/Client.java own-client/node/client.js
//go:embed own-client/*/*.properties own-client/*/Dockerfile own-client/*/requirements.txt
var Files embed.FS
