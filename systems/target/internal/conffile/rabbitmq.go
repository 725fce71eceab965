package conffile

import (
	"cmp"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
)

func rabbitMQ() format {
	return format{
		kind: "rabbitmq", names: `rabbit|advanced\.config`, scan: scanRabbit, finish: finishRabbit,
		signs:   `(listeners\.(tcp|ssl)|loopback_users|default_(user|pass|vhost|queue_type)|cluster_(formation|partition_handling)|vm_memory_\w+|disk_free_limit|management|load_definitions|ssl_options|consumer_timeout|quorum_queue)[\w.-]*[ \t]*=|\[?\s*\{\s*rabbit\s*,`,
		include: func(name string) string { return "include " + name }, // RabbitMQ looks beside the including file
		line:    `^include[ \t]|^[a-z][^\s=:]*[ \t]*=`,
		rules: []rule{
			{logins, `(.*[._])?ssl_(options|cert_login).*|management\.ssl\..*|trust_store\..*|auth_.*|(.*\.)?default_(users?|pass|vhost|permissions|user_tags)(\..*)?|loopback_users.*|(.*\.)?anonymous_login_.*|credential_validator\..*|.*(password|secret|token).*`},
			{addresses, `(.*\.)?listeners?\..*|(management|prometheus)\.(tcp\..*|path_prefix)|stream\.advertised_.*|proxy_protocol`},
			{paths, `log\.(dir|file|syslog|exchange)(\..*)?|log\..*\.file|.*data_dir|management\.http_log_dir`},
			{peers, `cluster_formation\..*|cluster_partition_handling\.pause_if_all_down\..*`},
			{machine, `disk_free_limit\..*|collect_statistics(_interval)?|management(_agent)?\.(disable_(stats|metrics_collector)|rates_mode)`},
		},
	}
}

var (
	// rabbitEntry matches a comment, a setting with a quoted value, which may span lines, or a line up to its comment.
	rabbitEntry = regexp.MustCompile(`#.*|[^\s#=][^\n#=]*=[ \t]*(?:'''(?s:.*?)'''|'[^']*')|[^\s#](?:[^\n#]*[^\s#])?`)
	// valueInFile matches a value that stands for the text of a file.
	valueInFile = regexp.MustCompile(`^\$\(<(.+)\)$`)
)

func scanRabbit(text, _ string) (entries []entry, _ error) {
	for _, at := range rabbitEntry.FindAllStringIndex(text, -1) {
		e := entry{from: at[0], to: at[1]}
		line := text[e.from:e.to]
		if strings.IndexAny(line, "[%") == 0 {
			return nil, fmt.Errorf("%d: the file has Erlang terms, which Pestle does not copy; name a rabbitmq.conf with lines of the form key = value, or test a Compose project", lineAt(text, e.from))
		}
		if line[0] != '#' {
			e.key, e.value = cutWord(line, "=")
			e.value = strings.TrimSpace(strings.TrimPrefix(e.value, "="))
		}
		entries = append(entries, e)
	}
	return entries, nil
}

// addValueFiles copies the files from which the remaining settings take their values.
func addValueFiles(c *copier) error {
	for _, s := range c.settings {
		named := valueInFile.FindStringSubmatch(unquote(s.value))
		if named == nil || s.dropped {
			continue
		}
		s.value = strings.TrimSpace(named[1])
		found, err := c.locate(s)
		if err != nil {
			return err
		}
		if len(found) != 1 {
			return fmt.Errorf("%s: %s must name one file", s.where(), s.key)
		}
		f, err := c.addText(found[0])
		if err != nil {
			return err
		}
		s.value = strings.TrimSpace(f.text)
		s.replace(s.key + " = $(<" + f.name + ")")
	}
	return nil
}

func finishRabbit(c *copier) error {
	if err := addRabbitDirectory(c); err != nil {
		return err
	}
	if err := addValueFiles(c); err != nil {
		return err
	}
	const handling = "cluster_partition_handling"
	if c.value(handling) == "pause_if_all_down" {
		return fmt.Errorf("%s: pause_if_all_down names nodes that the test does not have; test the cluster as a Compose project", c.last(handling).where())
	}
	c.countNodes(cmp.Or(c.last(`cluster_formation\..*`), c.last(handling)))
	return addDefinitions(c)
}

// addRabbitDirectory handles the files that RabbitMQ reads from the directory of a rabbitmq.conf.
func addRabbitDirectory(c *copier) error {
	main := c.files[0]
	if main.name != "rabbitmq.conf" {
		return nil
	}
	dir := filepath.Dir(main.path)
	for _, name := range []string{"advanced.config", "rabbitmq-env.conf", "enabled_plugins"} {
		if existing(filepath.Join(dir, name)) != nil {
			c.note("The test does not use the %s beside the file. A Compose project would.", name)
		}
	}
	for _, path := range existing(filepath.Join(dir, "conf.d", "*.conf")) {
		f, err := c.add(path, "")
		if err != nil {
			return err
		}
		main.edits = append(main.edits, edit{len(main.text), len(main.text), "\n" + c.include(f.name)})
	}
	return nil
}
