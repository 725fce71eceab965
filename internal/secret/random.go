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
	assignment = regexp.MustCompile(`(?m)^[ \t-]*(?:export )?["']?([\w.-]+)["']?[ \t]*[=:][ \t]*["']?([^\s"']+?)["']?,?[ \t]*(?:[ \t][#;].*)?\r?$`)
	// otherSettings match a name and a value in the other forms that settings files have.
	otherSettings = []*regexp.Regexp{
		regexp.MustCompile(`([\w.-]+)["']?[ \t]*(?:=>|[=:])[ \t]*["']([^\s"']+)["']`), // within a line
		regexp.MustCompile(`<([\w.-]+)[^<>]*>\s*([^\s<>]+)\s*</`),                     // an XML element
		regexp.MustCompile(`(?m)^[ \t]*([\w.-]+)[ \t]+["']?([^\s"';]+)["']?;?\r?$`),   // after a space
	}
	// block matches a YAML key and the lines of one word below it, as in a list or a block scalar.
	block = regexp.MustCompile(`(?m)([\w.-]+):[ \t]*(?:[|>][+-]?)?((?:\r?\n[ \t-]+[^\s:]+\r?$)+)`)
	// pgpassLine matches a line of PostgreSQL's password file. Its group is the password.
	pgpassLine = regexp.MustCompile(`(?m)^[^\s:#]+:(?:\d+|\*):[^\s:]+:[^\s:]+:(\S+)`)
	// urlKey matches a URL whose path ends in a long word, as that of a webhook does. Its group is the word.
	urlKey = regexp.MustCompile(`^https?://[^\s/]+/(?:\S*/)?([\w-]{20,})/?$`)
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

// keyInURL returns the generated end of a URL's path, or "". A commit or a digest is none, because it has no capital.
func keyInURL(value string) string {
	match := urlKey.FindStringSubmatch(value)
	if match == nil || !looksRandom(match[1]) || !hasDigit(match[1]) || match[1] == strings.ToLower(match[1]) {
		return ""
	}
	return match[1]
}

func hasDigit(value string) bool { return strings.ContainsAny(value, "0123456789") }

// unmarkedIn returns the secret in a variable or a setting whose name does not say that it has one, if any.
func unmarkedIn(name, value string) []Known {
	if isUnmarked(name, value) {
		return []Known{{Before: name, Value: value, Unmarked: true}}
	}
	if key := keyInURL(value); key != "" {
		return []Known{{Before: name, Value: key, Unmarked: true}}
	}
	return nil
}

// searchUnmarked adds the values of a settings file that look random, and its passwords in forms that SearchFile lacks.
func (f *Finder) searchUnmarked(text string) {
	var inLines, inOtherForms []Known
	for _, match := range assignment.FindAllStringSubmatch(text, -1) {
		inLines = append(inLines, unmarkedIn(match[1], match[2])...)
	}
	for _, k := range settingsInOtherForms(text) {
		name, value := k.Before, k.Value
		switch {
		case !hasDigit(value): // these forms also match code, which has names such as maxInFlightCount
		case isName(name) && looksGenerated(value) && !structured.MatchString(value) && !isBelowRoot(value):
			f.Add(k)
		default:
			inOtherForms = append(inOtherForms, unmarkedIn(name, value)...)
		}
	}
	f.addUnlessData(inLines)
	f.addUnlessData(inOtherForms)
}

// settingsInOtherForms returns the names and values that are not assigned on a line of their own.
func settingsInOtherForms(text string) (settings []Known) {
	for _, form := range otherSettings {
		for _, match := range form.FindAllStringSubmatch(text, -1) {
			settings = append(settings, Known{Before: match[1], Value: match[2]})
		}
	}
	for _, match := range block.FindAllStringSubmatch(text, -1) {
		for word := range strings.FieldsSeq(match[2]) {
			settings = append(settings, Known{Before: match[1], Value: strings.Trim(word, `"'`)})
		}
	}
	for _, match := range pgpassLine.FindAllStringSubmatch(text, -1) {
		settings = append(settings, Known{Before: "password", Value: match[1]})
	}
	return settings
}

// addUnlessData adds the random values of a file. A file with many of them holds data.
func (f *Finder) addUnlessData(found []Known) {
	const most = 32
	if len(found) <= most {
		f.Add(found...)
	}
}
