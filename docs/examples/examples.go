// Package examples holds the example applications and the example system file that pestle init
// writes. Package ownclient has the example client programs.
package examples

import "embed"

// DescribedSystem is the system of the example system file, and the name of its subdirectory.
const DescribedSystem = "beanstalkd"

// Applications lists each example application's file and system, by name.
var Applications = map[string]struct{ Program, System string }{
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
var Files embed.FS
