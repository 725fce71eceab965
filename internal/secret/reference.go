package secret

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// A reference stands for a secret in a stored setting. It has only letters, digits and underscores,
// so it is valid wherever its secret was: in a URL, a shell command, JSON or YAML.

const referenceStart = "__secret_"

var (
	reference = regexp.MustCompile(referenceStart + `[A-Za-z0-9]+(_[A-Za-z0-9]+)*__`)
	notInName = regexp.MustCompile(`[^A-Za-z0-9]+`)
	// braces matches what has the form of a placeholder.
	braces = regexp.MustCompile(`\{[a-z_.:-]+\}|\$\{\w+\}`)
	// placeholder matches what a run or a shell fills in, such as {id}, {db.port} or ${HOME}. Other
	// words in braces may be part of a password.
	placeholder = regexp.MustCompile(`\{(` + strings.Join(strings.Fields(placeholderNames), "|") + `|[a-z][\w-]*\.[\w.-]+)\}|\$\{\w+\}`)
)

const placeholderNames = `address addresses channel data data_dir dir files here host http http_port id instance key listen messages
	name new_id node nodes number peer peer_port peers pestle pid port release role run_dir topic url`

// HasReference reports whether text refers to a secret by its name.
func HasReference(text string) bool { return strings.Contains(text, referenceStart) }

// References returns the names to which text refers, sorted.
func References(text string) (names []string) {
	Reveal(text, func(name string) (string, bool) {
		names = append(names, name)
		return "", false
	})
	slices.Sort(names)
	return slices.Compact(names)
}

// Reveal replaces each reference in text for which lookUp finds a value.
func Reveal(text string, lookUp func(name string) (string, bool)) string {
	if !HasReference(text) {
		return text
	}
	return reference.ReplaceAllStringFunc(text, func(match string) string {
		if value, found := lookUp(match[len(referenceStart) : len(match)-len("__")]); found {
			return value
		}
		return match
	})
}

// Sealer replaces the secrets in settings by references.
type Sealer struct {
	// Values has the secrets to which the sealed settings refer, by name.
	Values map[string]string

	secrets  []Known
	hider    *Hider
	reserved []string
}

// NewSealer returns a Sealer. Its arguments are those of NewHider.
func NewSealer(secrets []Known, public string) *Sealer {
	// A placeholder stays in the plan, whose checks look for it.
	secrets = slices.DeleteFunc(slices.Clone(secrets), func(k Known) bool { return placeholder.MatchString(k.Value) })
	hider := NewHider(secrets, public)
	hider.tokens = nil // a setting that only starts like a secret is another value
	return &Sealer{Values: map[string]string{}, secrets: secrets, hider: hider}
}

// Reserve keeps the names to which text refers from being given to other values.
func (s *Sealer) Reserve(text string) { s.reserved = append(s.reserved, References(text)...) }

// Seal returns the text at a place without its secrets. A variable that has a secret is replaced
// as a whole, so that the reference has the variable's name.
func (s *Sealer) Seal(at Place, text string) string {
	mark := cmp.Or(at.Key, at.Previous) + " "
	var found []span
	for _, place := range s.hider.find(mark+text, isInPath) {
		if place.start >= len(mark) {
			found = append(found, span{place.start - len(mark), place.end - len(mark)})
		}
	}
	hasSecret := len(found) > 0 && !braces.MatchString(replace(text, found, hidden)) && !HasReference(text)
	if at.Field == "env" && at.Key != "" && (hasSecret || isVariable(at.Key, text)) {
		return s.refer(at.Key, text)
	}
	return replace(text, found, func(value string) string { return s.refer(s.nameOf(at, value), value) })
}

// isInPath is like isInWord, but keeps a word that is part of a file's name or of an address.
func isInPath(c byte) bool { return isInWord(c) || c == '.' || c == '/' || c == ':' }

// nameOf names a secret after what marked it, or else after its place.
func (s *Sealer) nameOf(at Place, value string) string {
	for _, k := range s.secrets {
		if k.Value == value && (k.Unmarked || isName(k.Before)) {
			return strings.ToUpper(k.Before)
		}
	}
	return strings.ToUpper(cmp.Or(at.Key, at.Field)) + "_SECRET"
}

// refer records a value under a name, to which it adds a number if another value has that name.
func (s *Sealer) refer(name, value string) string {
	base := cmp.Or(strings.Trim(notInName.ReplaceAllString(name, "_"), "_"), "SECRET")
	name = base
	for n := 2; s.Values[name] != value && (s.Values[name] != "" || slices.Contains(s.reserved, name)); n++ {
		name = fmt.Sprintf("%s_%d", base, n)
	}
	s.Values[name] = value
	return referenceStart + name + "__"
}
