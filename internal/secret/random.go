package secret

import (
	"os"
	"regexp"
	"strings"
)

// This file recognises a secret by its value alone, where no name marks it.

var (
	// classChanges match a change between letters and digits, and from a small letter to a capital.
	classChanges = []*regexp.Regexp{regexp.MustCompile(`[A-Za-z]\d`), regexp.MustCompile(`\d[A-Za-z]`), regexp.MustCompile(`[a-z][A-Z]`)}
	longWord     = regexp.MustCompile(`[A-Za-z0-9]{16}`)
	// structured matches a text, a flag, a URL, a relative path and a placeholder.
	structured = regexp.MustCompile(`\s|^--|^\.{1,2}/|^~/|://|\$\{|\{[a-z_.-]+\}`)
	// publicName matches the names of a build and of a machine, which results must show. It applies to a
	// name whose words are joined by underscores.
	publicName = regexp.MustCompile(`(?i)(^|_)(SHA\d*|COMMIT|REVISION|REF|BRANCH|TAG|VERSION|IMAGE|DIGEST|CHECKSUM|HOSTNAME|HOST|COLORS)$`)
	// assignment matches a line of a settings file. Its groups are the name and a value of one word.
	assignment = regexp.MustCompile(`(?m)^[ \t-]*(?:export )?["']?([\w.-]+)["']?[ \t]*[=:][ \t]*["']?([^\s"']+?)["']?,?[ \t]*(?:[ \t]#.*)?\r?$`)
)

// looksRandom reports whether a value has the form of a generated password or key. It is stricter than
// looksGenerated, which also accepts words such as xterm-256color.
func looksRandom(value string) bool {
	const shortest, leastChanges = 8, 3
	if len(value) < shortest || structured.MatchString(value) || isBelowRoot(value) {
		return false
	}
	changes := 0
	for _, change := range classChanges {
		changes += len(change.FindAllStringIndex(value, leastChanges))
	}
	return changes >= leastChanges || changes > 0 && longWord.MatchString(value)
}

// isBelowRoot reports whether a value starts with a directory of this machine, as a key in base64 does not.
func isBelowRoot(value string) bool {
	rest, isAbsolute := strings.CutPrefix(value, "/")
	top, _, _ := strings.Cut(rest, "/")
	return isAbsolute && isExistingPath("/"+top)
}

// isUnmarked reports whether a variable or a setting seems to be a secret, although its name does not say so.
func isUnmarked(name, value string) bool {
	if !looksRandom(value) || isName(name) {
		return false
	}
	words := wordBoundary.ReplaceAllString(name, "${1}_${2}")
	here, _ := os.Getwd() // "" contains no value
	return !publicName.MatchString(words) && !plainName.MatchString(words) && !furtherPlainName.MatchString(words) && !strings.Contains(here, value)
}

// searchUnmarked adds the values of a settings file that look random. A file with many of them holds data.
func (f *Finder) searchUnmarked(text string) {
	const most = 32
	var found []Known
	for _, match := range assignment.FindAllStringSubmatch(text, -1) {
		if isUnmarked(match[1], match[2]) {
			found = append(found, Known{Before: match[1], Value: match[2], Unmarked: true})
		}
	}
	if len(found) <= most {
		f.Add(found...)
	}
}
