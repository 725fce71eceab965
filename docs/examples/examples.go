// Package examples holds the example applications, client programs and system file that pestle init writes.
package examples

import "embed"

// DescribedSystem is the system of the example system file, and the name of its subdirectory.
const DescribedSystem = "beanstalkd"

// Example names a program's file, and the system that it is written for.
type Example struct{ Program, System string }

// Clients lists the client programs by the name of their subdirectory of own-client.
var Clients = map[string]Example{
	"python": {"client.py", "pestle"},
	"node":   {"client.js", "pestle"},
	"java":   {"Client.java", "kafka"},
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
//go:embed own-client/*/own-client.yaml own-client/python/client.py own-client/java/Client.java own-client/node/client.js
var Files embed.FS
