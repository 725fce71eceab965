package conffile

import (
	"fmt"
	"regexp"
	"strings"
)

func nats() format {
	return format{
		kind: "nats", names: `nats|jetstream`, scan: scanNATS, finish: finishNATS,
		signs:   `"?(jetstream|server_name|max_payload|store_dir|http_port|monitor_port|leafnodes|system_account)\b|"?(cluster|authorization|accounts)"?[ \t:=]*\{`,
		include: func(name string) string { return `include "` + name + `"` }, // NATS looks beside the including file
		usual:   `port|listen|host|net|https?|debug|trace|log\w*|(max|ping|lame_duck|server)_\w+|write_deadline|pid_?file|tls|websocket|mqtt|gateway|operator|resolver|cluster|jetstream|include`,
		rules: []rule{
			{addresses, `listen|port|host|net|https?(_port)?|monitor_port|http_base_path|prof_port|client_advertise|server_name|websocket|ws|mqtt|proxies|proxy_protocol|cluster\.(listen|port|host|net|(cluster_)?advertise)`},
			{paths, `log_?file|pid_?file|ports_file_dir|(remote_)?syslog|(jetstream\.)?store(_?dir)?`},
			{peers, `gateway|leaf(nodes)?|cluster\.(name|routes|accounts|permissions)|jetstream\.(unique_tag|extension_hint)`},
			{logins, `(cluster\.)?(authorization|tls)|allow_non_tls|ocsp(_cache)?|accounts|no_auth_user|default_sentinel|system(_account)?|no_sys(tem_account|_acc)?|operators?|roots?|root_operators?|resolver(_\w+)?|accounts?_resolver|trusted(_keys)?`},
			{machine, `jetstream\.tpm`},
		},
	}
}

var (
	natsGap     = regexp.MustCompile(`^[\s,;]*`)
	natsComment = regexp.MustCompile(`^(#|//).*`)
	natsKey     = regexp.MustCompile(`^("[^"\n]*"|'[^'\n]*'|[^\s:={}\[\]"']+)\s*[:=]?\s*`)
	natsScalar  = regexp.MustCompile(`^(?:"(?:[^"\\]|\\(?s:.))*"|'[^']*'|\((?s:.*?)\n\)|[^\s,;{}\[\]"'][^\s,;}\]]*)`)
	natsEnd     = regexp.MustCompile(`^[ \t]*[,;]`)
)

// natsScanner finds the entries of a file of NATS, whose blocks nest.
type natsScanner struct {
	text    string
	at      int
	entries []entry
}

func scanNATS(text, prefix string) ([]entry, error) {
	s := &natsScanner{text: text}
	s.skipGap()
	if !strings.HasPrefix(text[s.at:], "{") {
		err := s.block(prefix, "", 0)
		return s.entries, err
	}
	// The braces around a JSON file go, so that settings can follow it.
	s.entries = append(s.entries, entry{from: s.at, to: s.at + 1})
	s.at++
	if err := s.block(prefix, "}", 0); err != nil {
		return nil, err
	}
	s.entries = append(s.entries, entry{from: s.at - 1, to: s.at})
	err := s.block(prefix, "", 0)
	return s.entries, err
}

// take returns the groups of a pattern that matches here, and moves past it. It returns nil otherwise.
func (s *natsScanner) take(pattern *regexp.Regexp) []string {
	groups := pattern.FindStringSubmatch(s.text[s.at:])
	if groups != nil {
		s.at += len(groups[0])
	}
	return groups
}

func (s *natsScanner) skipGap() {
	for {
		s.take(natsGap)
		from := s.at
		if s.take(natsComment) == nil {
			return
		}
		s.entries = append(s.entries, entry{from: from, to: s.at})
	}
}

// block reads up to and including the end of a mapping or a list. The end of the file is "".
func (s *natsScanner) block(prefix, end string, depth int) error {
	const deepest = 32
	opened := s.at
	for s.skipGap(); s.at < len(s.text); s.skipGap() {
		var err error
		switch {
		case depth > deepest:
			return fmt.Errorf("%d: the blocks nest too deeply", lineAt(s.text, s.at))
		case end != "" && strings.HasPrefix(s.text[s.at:], end):
			s.at++
			return nil
		case end == "]":
			err = s.value(prefix, depth)
		default:
			err = s.setting(prefix, depth)
		}
		if err != nil {
			return err
		}
	}
	if end != "" {
		return fmt.Errorf("%d: the block has no closing %s", lineAt(s.text, opened), end)
	}
	return nil
}

func (s *natsScanner) setting(prefix string, depth int) error {
	from, i := s.at, len(s.entries)
	key := s.take(natsKey)
	if key == nil {
		return fmt.Errorf("%d: the name of a setting is missing, or a bracket or a quote has no partner", lineAt(s.text, s.at))
	}
	if depth == 0 && matches(`[:=][ \t]*\n`, key[0]) && !strings.HasPrefix(s.text[s.at:], "{") { // the next line is no value
		return fmt.Errorf("%d: the setting has no value", lineAt(s.text, from))
	}
	s.entries = append(s.entries, entry{key: prefix + strings.ToLower(unquote(key[1])), from: from})
	start := s.at
	if err := s.value(s.entries[i].key+".", depth); err != nil {
		return err
	}
	s.entries[i].value = s.text[start:s.at]
	s.take(natsEnd)
	s.entries[i].to = s.at
	return nil
}

func (s *natsScanner) value(prefix string, depth int) error {
	for _, pair := range []string{"{}", "[]"} {
		if strings.HasPrefix(s.text[s.at:], pair[:1]) {
			s.at++
			return s.block(prefix, pair[1:], depth+1)
		}
	}
	if s.take(natsScalar) == nil {
		return fmt.Errorf("%d: a value is missing, or a bracket or a quote has no partner", lineAt(s.text, s.at))
	}
	return nil
}

func finishNATS(c *copier) error {
	c.Unseen = "a server's file has no streams"
	const enabled = `jetstream(\.enabled?)?`
	if s := c.last(enabled); s == nil {
		c.note("The file does not turn JetStream on, so the test passes --jetstream.")
	} else if matches(`^(false|off|no|disabled?)$`, c.value(enabled)) {
		return fmt.Errorf("%s: JetStream is off, so NATS stores no message; turn it on", s.where())
	}
	for _, s := range c.settings {
		if !s.dropped && matches(`^jetstream\.(prev_)?(key|ek|encryption_key)$`, s.key) {
			s.dropped = true
			s.replace(strings.TrimPrefix(s.key, "jetstream.") + `: "pestle-encrypts-only-its-test-data",`)
			c.override(s.key, logins)
		}
	}
	for dropVariables(c) {
	}
	c.countNodes(c.last(`cluster\.(routes|listen|port)`))
	return nil
}

var natsReference = regexp.MustCompile(`\$(\w+)`)

// dropVariables drops the variables that only dropped settings use, and reports whether there were any.
// NATS would take them for unknown settings, and they may hold passwords.
func dropVariables(c *copier) (changed bool) {
	used, needed := map[string]bool{}, map[string]bool{}
	for _, s := range c.settings {
		if strings.HasPrefix(s.value, "{") { // its settings have entries of their own
			continue
		}
		for _, reference := range natsReference.FindAllStringSubmatch(s.value, -1) {
			name := strings.ToLower(reference[1])
			used[name], needed[name] = true, needed[name] || !s.dropped
		}
	}
	var outer *setting // the latest variable that has been dropped
	for _, s := range c.settings {
		name := s.key[strings.LastIndexByte(s.key, '.')+1:]
		switch {
		case outer != nil && strings.HasPrefix(s.key, outer.key+"."):
			s.dropped = true
		case !s.dropped && used[name] && !needed[name]:
			s.dropped, outer, changed = true, s, true
			s.replace("")
		}
	}
	return changed
}
