package images

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// This file reads command lines and simple configuration files. It skips what it
// does not understand.

var (
	shellName  = regexp.MustCompile(`^(ba|a|da|z)?sh$`)
	scriptFlag = regexp.MustCompile(`^-[a-z]*c[a-z]*$`)
	// wrapper matches a word that only starts the rest of its command line.
	wrapper = regexp.MustCompile(`^(\w+=.*|--|exec|(.*/)?(env|nohup|tini|dumb-init|(ba|a|da)?sh|(docker-)?entrypoint(\.sh)?)|)$`)
)

func unquote(s string) string {
	if len(s) > 1 && (s[0] == '"' || s[0] == '\'') && s[len(s)-1] == s[0] {
		return s[1 : len(s)-1]
	}
	return s
}

// calls lists what the container runs, without wrappers, and with the commands of a script in
// place of its call. A call without words stands for the image's own command.
func (c Container) calls() (list []call) {
	scripts := 16 // the most that are read, because they may call each other
	var add func(one call)
	add = func(one call) {
		words := one.words
		for ; len(words) > 0; words = words[1:] {
			if script := c.scriptRunBy(words, one.input); script != "" && scripts > 0 && len(script) < 1<<16 {
				scripts--
				for _, inner := range c.split(script) {
					if len(inner.words) > 1 || !wrapper.MatchString(inner.words[0]) || matches(`entrypoint|^[^=]*sh$`, inner.words[0]) {
						inner.isConditional = inner.isConditional || one.isConditional
						add(inner)
					}
				}
				return
			}
			program := path.Base(words[0])
			if (program == "gosu" || program == "su-exec") && len(words) > 1 {
				words = words[1:]
			} else if !wrapper.MatchString(words[0]) || len(words) == 1 && shellName.MatchString(program) {
				break
			}
		}
		one.words = words
		list = append(list, one)
	}
	add(call{words: c.Command})
	return list
}

// scriptRunBy returns the text of the script that a command runs, or "" if it runs no known one.
func (c Container) scriptRunBy(words []string, input string) string {
	program := path.Base(words[0])
	isShell := shellName.MatchString(program)
	flag := slices.IndexFunc(words, scriptFlag.MatchString)
	isOperand := func(word string) bool { return !strings.HasPrefix(word, "-") }
	switch {
	case isShell && flag > 0 && flag+1 < len(words):
		return words[flag+1]
	case isShell && !slices.ContainsFunc(words[1:], isOperand):
		return input
	case strings.HasSuffix(program, ".sh"):
		return strings.ReplaceAll(c.file(words[0]).Text, `"$@"`, quoteWords(words[1:]))
	}
	return ""
}

// commands returns the words of each of the container's calls.
func (c Container) commands() (list [][]string) {
	for _, one := range c.calls() {
		list = append(list, one.words)
	}
	return list
}

// script returns the container's commands, one on each line. Each is followed by its heredoc, which
// often holds settings.
func (c Container) script() (text string) {
	for _, one := range c.calls() {
		text += strings.Join(one.words, " ") + "\n" + one.input
	}
	return text
}

// options holds the values of each flag or key, in their order.
type options map[string][]string

func (o options) add(name, value string) { o[name] = append(o[name], value) }

// get returns the last value of the first name that has one.
func (o options) get(names ...string) string {
	for _, name := range names {
		if values := o[name]; len(values) > 0 {
			return values[len(values)-1]
		}
	}
	return ""
}

// addFlags reads -name, --name=value and --name value. A flag without a value is "true".
func (o options) addFlags(args []string) options {
	for i, arg := range args {
		name := strings.TrimLeft(arg, "-")
		switch end := strings.IndexAny(name, "= "); {
		case name == arg:
		case end >= 0:
			o.add(name[:end], strings.TrimSpace(name[end+1:]))
		case i+1 < len(args) && !strings.HasPrefix(args[i+1], "-"):
			o.add(name, args[i+1])
		default:
			o.add(name, "true")
		}
	}
	return o
}

var settingLine = regexp.MustCompile(`(?m)^[ \t]*(\w[\w.-]*)(?:[ \t]*[=:]|[ \t])(.*)`)

// addLines reads lines of the forms "key value", "key = value" and "key: value".
func (o options) addLines(text string) options {
	for _, m := range settingLine.FindAllStringSubmatch(strings.ReplaceAll(text, "\\\n", " "), -1) {
		o.add(m[1], unquote(strings.TrimSpace(m[2])))
	}
	return o
}

// addVariables reads the variables with a prefix, as keys in lower case with separator for "_".
func (o options) addVariables(env map[string]string, prefix, separator string) {
	for name, value := range env {
		if key, has := strings.CutPrefix(name, prefix); has && value != "" {
			o.add(strings.NewReplacer("___", "-", "__", "_", "_", separator).Replace(strings.ToLower(key)), unquote(strings.TrimSpace(value)))
		}
	}
}

// items splits a list at commas and white space.
func items(list string) []string { return strings.Fields(strings.ReplaceAll(list, ",", " ")) }

// find returns the first group of the first match of a regular expression, or "".
func find(pattern, text string) string {
	if m := compiled(pattern).FindStringSubmatch(text); m != nil {
		return m[1]
	}
	return ""
}

func matches(pattern, text string) bool { return compiled(pattern).MatchString(text) }

// patterns holds the compiled regular expressions, because most are applied to every container.
var patterns sync.Map

func compiled(pattern string) *regexp.Regexp {
	r, known := patterns.Load(pattern)
	if !known {
		r, _ = patterns.LoadOrStore(pattern, regexp.MustCompile(pattern))
	}
	return r.(*regexp.Regexp)
}
