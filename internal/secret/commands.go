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

	// For these, the options of guessedOptions name a path, a project or a package.
	"mkdir": "", "cp": "", "cargo": "", "go": "", "mvn": "", "gradle": "", "gradlew": "", "pytest": "", "tsc": "", "docker-compose": "", "compose": "",
}

// guessedOptions introduce a password in many programs, and a port or a name in others. With a program
// that secretOptions lacks, they mark a value that looks like a password.
var guessedOptions = []string{"-p", "-P", "-a", "-w", "-k"}

// notPassword matches a file, an address, a flag, a setting and a placeholder.
var notPassword = regexp.MustCompile(`^[-.~]|^[\w.-]*/[\w./-]*\.[a-z]+$|^[\w-]+\.[a-z]{1,5}$|:\d+$|^[\w.-]+=[^=]|\s|\$[A-Z_({]|\{[\w.:-]+\}`)

// guessedSecretAt returns the password that the first word seems to introduce.
func guessedSecretAt(words []string) Known {
	const shortest = 7
	for _, option := range guessedOptions {
		a := secretAt(option, words)
		isCommon := strings.EqualFold(words[0], "-p") && len(a.Value) >= shortest && mixedLetters.MatchString(a.Value) && !strings.Contains(a.Value, "/")
		if (isCommon || looksRandom(a.Value)) && !notPassword.MatchString(a.Value) && a.Value != Hidden {
			return a
		}
	}
	return Known{}
}

const quotedWord = `"(?:[^"\\]|\\.)*"|'[^'\n]*'`

var (
	listWord  = regexp.MustCompile(quotedWord + `|\]|[^\s,\[\]"]+`) // in JSON or YAML
	shellWord = regexp.MustCompile(quotedWord + `|[;|&]|[^\s;|&"']+`)
)

// secretArguments returns the secrets of the commands in a text.
func secretArguments(text string, word *regexp.Regexp) (found []Known) {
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
	isListed := false
	for i, w := range words {
		if list, isProgram := secretOptions[path.Base(w)]; isProgram && !strings.Contains(w, "://") {
			options, isListed = strings.Fields(list), true
		} else if w == "ssh" || len(w) == 1 && strings.ContainsAny(w, "];|&") {
			options, isListed = nil, false
		}
		if a := guessedSecretAt(words[i:]); !isListed && a.Value != "" {
			found = append(found, a)
		}
		for _, option := range options {
			if a := secretAt(option, words[i:]); a.Value != "" && !notSecret.MatchString(a.Value) {
				found = append(found, a)
			}
		}
	}
	return found
}

// notSecret matches a variable, a placeholder, or the end of a command.
var notSecret = regexp.MustCompile(`^(\$[A-Z_]+|\$[({].*|\{[\w.-]+\}|[\];|&]|` + Hidden + `)$`)

// secretAt returns the secret that the first word introduces, if that word is the option.
func secretAt(option string, words []string) (a Known) {
	name := strings.TrimRight(option, ":+")
	short := len(name) == 2
	if strings.HasSuffix(option, "+") && words[0] == name && len(words) > 2 {
		return Known{Before: words[1], Value: words[2]}
	}
	bundled := short && strings.HasSuffix(option, ":") && strings.HasPrefix(words[0], "-") && strings.HasSuffix(words[0], name[1:]) && !strings.Contains(words[0], ":")
	if (words[0] == name || bundled) && len(words) > 1 {
		a = Known{Before: words[0], Value: words[1]}
	} else if value, attached := strings.CutPrefix(words[0], name); attached && (short || strings.HasPrefix(value, "=")) {
		a = Known{Before: name, Value: strings.TrimPrefix(value, "=")}
	}
	if strings.HasSuffix(option, ":") {
		user, password, _ := strings.Cut(a.Value, ":")
		return Known{Before: user + ":", Value: password}
	}
	return a
}

// pattern matches the secret after its mark in a command line, a list or a mapping. Its group is
// the secret, whose spaces YAML may fold.
func (k Known) pattern() *regexp.Regexp {
	quote := func(text string) string { return regexp.QuoteMeta(strings.ToValidUTF8(text, "\uFFFD")) }
	words := strings.Join(strings.Fields(quote(k.Value)), `\s+`)
	return regexp.MustCompile(quote(k.Before) + `[\s"',\\=:|>-]*(` + words + `)`)
}
