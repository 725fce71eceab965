package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/spf13/cobra"

	"pestle/reports"
	"pestle/scenarios"
	"pestle/systems"
	"pestle/systems/target"
)

// waysToStart is the error of pestle init without arguments and without a Compose file.
const waysToStart = `this directory has no Compose file, so say what to test:

  pestle init --compose FILE   your Compose project, with its broker and services
  pestle init --app go         a service, from an example: go, python, java, celery, outbox, jobs or compose
  pestle init redis.conf       your broker's configuration file
  pestle init kafka            a broker; pestle init --help lists the others`

func initCommand() *cobra.Command {
	list := ""
	for _, k := range target.Kinds() {
		list += fmt.Sprintf("  %-16s %s\n", k.Name, k.About)
	}
	var asJSON, systemFile bool
	var client, application string
	var project projectFlags
	cmd := &cobra.Command{
		Use:   "init [SYSTEM | FILE]",
		Short: "Write a scenario for your Compose project, service or broker",
		Long: `Init writes a commented scenario into the current directory. It never
overwrites your file. Without arguments, it uses the Compose file in that directory,
as with --compose. If there is none, it lists the ways to start.

With SYSTEM, it creates SYSTEM.yaml, a scenario that this broker should pass.

With FILE, a redis.conf, server.properties, nats-server.conf or rabbitmq.conf, it
creates SYSTEM-config.yaml, which tests the settings in that file.

With --compose and --example, it starts a private copy of a Compose project,
sends one piece of work, and follows it to its effect. It prints that path, and
creates the scenario stack.yaml, which tests your own code. {id} stands for the
id of the work. An example has one of these forms:
  curl -d '{"order": "{id}"}' http://SERVICE:PORT/PATH
  docker compose exec SERVICE COMMAND {id}
  publish TOPIC '{"order": "{id}"}'
Earlier examples prepare the last one: first commands such as a migration, which
run once and have no {id}, and then requests such as a login.

Without --example, it starts nothing. It proposes an example, and its stack.yaml
tests only the broker. An example replaces that file if you have not edited it.

With --client, it creates an example client program and the scenario
own-client.yaml, as a start for testing your own client. The Python and Node.js
examples use Pestle's broker. The Java example uses Kafka, and so does the Python
example of pestle init kafka --client python. Both read your properties files.

With --app, it creates an example application and the scenario app.yaml, as a
start for testing whether your own service loses or repeats work:
  go       a consumer that stores orders in a file, with the tutorial's bug
  python   a consumer that stores orders in SQLite, with no dependencies
  java     a service that copies a Kafka topic in transactions
  celery   a Celery worker on RabbitMQ, with its own sender
  outbox   an HTTP API with PostgreSQL, a relay and Redis
  jobs     a job queue in PostgreSQL, without a broker
  compose  a Compose project with a bug, whose scenario you learn with --example

With --system-file, it creates a system file for beanstalkd with its client and
three scenarios, as a start for testing a broker that Pestle does not know.

Systems:
` + list,
		Example: `  pestle init kafka
  pestle init --app python
  pestle init --client python
  pestle init --system-file

  # These need a Compose project, and --example needs Docker:
  pestle init
  pestle init --compose docker-compose.yml
  pestle init --example 'curl -d "email={id}@example.org" http://api:8000/signup'`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			chosen := len(args) > 0 || project.Files != nil || systemFile || cmd.Flags().Changed("client") || cmd.Flags().Changed("app")
			if !chosen {
				project.findFile(cmd.ErrOrStderr())
			}
			if err := project.check(cmd, args); err != nil {
				return err
			}
			if !chosen && project.Files == nil {
				return errors.New(waysToStart)
			}
			if project.Files != nil {
				return project.write(cmd, asJSON)
			}
			all, flag, language := clientExamples(args), "client", client
			if cmd.Flags().Changed("app") {
				all, flag, language = applicationExamples(), "app", application
			}
			if cmd.Flags().Changed(flag) {
				e, err := exampleIn(all, flag, language)
				if err != nil {
					return err
				}
				return e.write(cmd, args, asJSON)
			}
			if systemFile {
				return systemFileExample().write(cmd, args, asJSON)
			}
			if namesFile(args[0]) {
				return initFromConfig(cmd, args[0], asJSON)
			}
			if _, err := target.Find(args[0]); err != nil {
				return fmt.Errorf("%w. To test any other system, describe it in a system file: run pestle init --system-file, and see docs/guides/extending.md", err)
			}
			text, err := scenarios.Draft(args[0], args[0])
			if err != nil {
				return err
			}
			name := args[0] + ".yaml"
			if err := createFile(name, text); err != nil {
				return err
			}
			if asJSON {
				return json.NewEncoder(cmd.OutOrStdout()).Encode(map[string]string{"file": name})
			}
			fmt.Fprintf(cmd.OutOrStdout(), "Created %s. To run it:\n%s  pestle run %s\n%s", name, installLine(args[0]), name, assumptionsOf(name))
			return nil
		},
	}
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the name of the created file, and any guesses, as one JSON object")
	cmd.Flags().StringVar(&client, "client", "", "create an example client program in this `language`: python, node or java")
	cmd.Flags().StringVar(&application, "app", "", "create the example application with this `name`: go, python, java, celery, outbox, jobs or compose")
	cmd.Flags().BoolVar(&systemFile, "system-file", false, "create an example system file")
	project.register(cmd)
	cmd.MarkFlagsMutuallyExclusive("compose", "client", "app", "system-file")
	return cmd
}

// installLine returns the indented command that installs a system, or "" if it is installed.
func installLine(system string) string {
	if errors.Is(checkInstalled(target.Target{Kind: system}), systems.ErrMissing) {
		return "  pestle systems install " + system + "\n"
	}
	return ""
}

// assumptionsOf returns a paragraph on the clients that a new scenario assumes, or "".
func assumptionsOf(file string) string {
	s, err := scenarios.Load(file, nil)
	if err != nil || s.Assumes() == "" { // a draft that needs an edit gets its error from pestle run
		return ""
	}
	text := "The test assumes " + s.Assumes() + ". If your clients differ, say so in target.settings, or test them with pestle init --client."
	return "\n" + reports.Wrap(text, 0) + "\n"
}

// createFile writes a file that must not exist yet.
func createFile(name string, text []byte) error {
	file, err := os.OpenFile(name, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644)
	if errors.Is(err, fs.ErrExist) {
		return existsError(name)
	}
	if err == nil {
		_, err = file.Write(text)
		err = errors.Join(err, file.Close())
	}
	if err != nil {
		return harness(fmt.Errorf("write %s: %w", name, err))
	}
	return nil
}

func existsError(name string) error {
	return fmt.Errorf("%s already exists; remove it, or run init in another directory", name)
}
