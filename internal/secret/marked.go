package secret

import (
	"regexp"
	"strings"
)

// This file finds the secrets that the text before them marks as secret.

// markers match what may stand before a secret. The first group of each is the name.
var markers = []struct {
	pattern *regexp.Regexp
	marks   func(name, line string) bool
	mayMark func(name string) bool // whether it marks a value that looks generated; may be nil
}{
	{regexp.MustCompile(`([\w.-]+)\\?["']?[ \t]*=[ \t]*`), func(name, line string) bool {
		isJAASUser := strings.HasPrefix(name, "user_") && strings.Contains(line, "Module")
		return isName(name) || isJAASUser
	}, isDoubtfulName},
	{regexp.MustCompile(`([\w.-]+)\\?["']?[ \t]*:[ \t]*`), func(name, _ string) bool {
		return isName(name) && !proseWord.MatchString(name)
	}, isDoubtfulName},
	{regexp.MustCompile(`\B--?([\w.-]+)["']?,?[ \t]+`), func(name, _ string) bool { return isName(name) }, isDoubtfulName},
	{regexp.MustCompile(`(?i)(^[ \t]*(?:requirepass|masterauth)["']?,?|\bbearer|authorization["']?[=:][ \t]*["']?basic)[ \t]+`), func(_, _ string) bool { return true }, nil},
	{regexp.MustCompile(`(?i)((?:authorization|auth[_-]?header)["']?[=:][ \t]*["']?(?:basic|token|apikey))[ \t]+`), marksNothing, anyName},
	{regexp.MustCompile(`(?i)(?:[?&]|&amp;|\\u0026)(key|sig|(?:[\w-]+[_-])?signature)=`), marksNothing, anyName}, // in the query of a URL
}

func marksNothing(_, _ string) bool { return false }
func anyName(string) bool           { return true }

var (
	// proseWord matches the names that, before a colon, more often start a message or a section.
	proseWord = regexp.MustCompile(`^(?i:pass|auth)$`)
	// markedValue matches a quoted text or a word.
	markedValue = regexp.MustCompile(`^(?:(\\?")(?:[^"\\\n]|\\[^"\n])*\\?"|(')[^'\n]*'|[^\s"',;&\\]+)`)
	// syntax matches the next flag, or the start of a YAML block.
	syntax = regexp.MustCompile(`^(--[a-z-]+|[|>][+-]?)$`)
)

// hideMarked replaces the marked secrets of a line, and passes each to found.
func hideMarked(line string, found func(Known)) string {
	for _, marker := range markers {
		var out strings.Builder
		done := 0
		for _, at := range marker.pattern.FindAllStringSubmatchIndex(line, -1) {
			start, name := at[1], line[at[2]:at[3]]
			isCertain := marker.marks(name, line)
			if start < done || !isCertain && (marker.mayMark == nil || !marker.mayMark(name)) {
				continue
			}
			value, quote := valueAt(line[start:])
			secret := strings.Trim(value, `\"'`)
			if !isCertain && !looksGenerated(secret) {
				continue
			}
			if plainValue.MatchString(secret) || HasReference(secret) || syntax.MatchString(value) {
				continue
			}
			found(Known{Before: name, Value: secret})
			out.WriteString(line[done:start] + quote + Hidden + quote)
			done = start + len(value)
		}
		line = out.String() + line[done:]
	}
	return line
}

// valueAt returns the value with which a text starts, and its quotation mark. The value excludes
// the brackets that close a surrounding list or mapping.
func valueAt(text string) (value, quote string) {
	match := markedValue.FindStringSubmatch(text)
	if match == nil {
		return "", ""
	}
	value = match[0]
	closing := strings.Count(value, "}") + strings.Count(value, "]")
	opening := strings.Count(value, "{") + strings.Count(value, "[")
	for ; closing > opening && strings.ContainsAny(value[len(value)-1:], "}]"); closing-- {
		value = value[:len(value)-1]
	}
	return value, match[1] + match[2]
}

// These patterns match a whole value, in which a secret may have characters that end it in running text.
var (
	wholeURL       = regexp.MustCompile(`^\w[\w+.-]*://[^\s/@:]*:(\S+)@[^\s@]*$`)
	portAndPath    = regexp.MustCompile(`^\d+/`)
	connectionPart = regexp.MustCompile(`(?:^|;) *([\w.-]+)=([^;]+)`)
	javaProperty   = regexp.MustCompile(`(?:^|\s)-D([\w.-]+)=(\S+)`)
)

// wholeSecrets returns the secrets in a value that is a URL, a connection string or Java's options.
func wholeSecrets(value string) (secrets []string) {
	if match := wholeURL.FindStringSubmatch(value); match != nil && strings.Contains(match[1], "/") && !portAndPath.MatchString(match[1]) {
		secrets = append(secrets, match[1])
	}
	settings := javaProperty.FindAllStringSubmatch(value, -1)
	if strings.Contains(value, ";") {
		settings = append(settings, connectionPart.FindAllStringSubmatch(value, -1)...)
	}
	for _, setting := range settings {
		if isVariable(setting[1], setting[2]) {
			secrets = append(secrets, setting[2])
		}
	}
	return secrets
}
