package secret

import (
	"encoding/json"
	"path"
	"regexp"
	"slices"
	"strings"
)

// This file finds the secrets that only their place in a command line marks as secret.

// secretOptions lists, by program, the options that a secret follows. A ":" at the end means that
// the value is USER:SECRET, and a "+" that a user's name comes first, as a word of its own.
var secretOptions = map[string]string{
	"redis-cli": "-a AUTH auth requirepass masterauth", "valkey-cli": "-a AUTH auth", "keydb-cli": "-a", "redis-benchmark": "-a",
	"curl": "-u: --user: -U: --proxy-user: --oauth2-bearer", "http": "-a:", "etcdctl": "--user:",
	"rabbitmqadmin": "-p", "rabbitmqctl": "add_user+ change_password+ authenticate_user+",
	"mysql": "-p", "mysqladmin": "-p", "mysqldump": "-p", "mariadb": "-p", "mongo": "-p", "mongosh": "-p", "cqlsh": "-p", "sqlcmd": "-P",
	"sshpass": "-p", "login": "-p", "ipmitool": "-P", "keytool": "-storepass -keypass",
}

const quotedWord = `"(?:[^"\\]|\\.)*"|'[^'\n]*'`

var (
	listWord  = regexp.MustCompile(quotedWord + `|\]|[^\s,\[\]"]+`) // in JSON or YAML
	shellWord = regexp.MustCompile(quotedWord + `|[;|&]|[^\s;|&"']+`)
)

// argument is a secret with the text that stands before it. Together they are distinctive even if
// the secret is short.
type argument struct{ before, secret string }

// secretArguments returns the secrets of the commands in a text.
func secretArguments(text string, word *regexp.Regexp) (found []argument) {
	words := slices.DeleteFunc(word.FindAllString(text, -1), func(w string) bool { return w == "-" }) // the items of a YAML list
	for i, w := range words {
		if len(w) > 1 && (w[0] == '"' || w[0] == '\'') && w[len(w)-1] == w[0] {
			if json.Unmarshal([]byte(w), &words[i]) != nil {
				words[i] = w[1 : len(w)-1]
			}
			found = append(found, secretArguments(words[i], shellWord)...)
		}
	}
	var options []string
	for i, w := range words {
		if list, isProgram := secretOptions[path.Base(w)]; isProgram && !strings.Contains(w, "://") {
			options = strings.Fields(list)
		} else if w == "ssh" || len(w) == 1 && strings.ContainsAny(w, "];|&") {
			options = nil
		}
		for _, option := range options {
			if a := secretAt(option, words[i:]); a.secret != "" && !notSecret.MatchString(a.secret) {
				found = append(found, a)
			}
		}
	}
	return found
}

// notSecret matches a variable, a placeholder, or the end of a command.
var notSecret = regexp.MustCompile(`^(\$[A-Z_]+|\$[({].*|\{[\w.-]+\}|[\];|&]|` + Hidden + `)$`)

// secretAt returns the secret that the first word introduces, if that word is the option.
func secretAt(option string, words []string) (a argument) {
	name := strings.TrimRight(option, ":+")
	short := len(name) == 2
	if strings.HasSuffix(option, "+") && words[0] == name && len(words) > 2 {
		return argument{words[1], words[2]}
	}
	bundled := short && strings.HasSuffix(option, ":") && strings.HasPrefix(words[0], "-") && strings.HasSuffix(words[0], name[1:]) && !strings.Contains(words[0], ":")
	if (words[0] == name || bundled) && len(words) > 1 {
		a = argument{words[0], words[1]}
	} else if value, attached := strings.CutPrefix(words[0], name); attached && (short || strings.HasPrefix(value, "=")) {
		a = argument{name, strings.TrimPrefix(value, "=")}
	}
	if strings.HasSuffix(option, ":") {
		user, password, _ := strings.Cut(a.secret, ":")
		return argument{user + ":", password}
	}
	return a
}

// pattern matches the argument in a command line, a list or a mapping. YAML may fold its spaces.
func (a argument) pattern() *regexp.Regexp {
	quote := func(text string) string { return regexp.QuoteMeta(strings.ToValidUTF8(text, "\uFFFD")) }
	words := strings.Join(strings.Fields(quote(a.secret)), `\s+`)
	return regexp.MustCompile(`(` + quote(a.before) + `[\s"',\\=:|>-]*)` + words + `(\W|$)`)
}
