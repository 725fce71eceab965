package secret

import (
	"cmp"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// Finder collects the secrets in the configuration of programs, which may print them. Its zero
// value is ready to use.
type Finder struct {
	// ForDigest limits the search to rules that never change. A digest leaves out the secrets of
	// what it hashes, so a new rule would make an unchanged project differ from its stored subject.
	ForDigest bool

	found   []string
	learned Redactor
}

var (
	// inConfiguration matches a password in a URL, after a flag or a key, and in a JAAS entry. It
	// would also match prose, so a Redactor does not use it.
	inConfiguration = regexp.MustCompile(`(?i)://[^/\s:@]*:([^\s@/]+)@|://(\w{12,})@|(?:pass(?:word|wd)?|pwd|secret|token|masterauth|--auth|cli\s.*-a)["']?(?:[ \t]*[=:][ \t]*|[ \t]+)(?:"([^"\n]+)"|'([^'\n]+)'|([^\s"';,}]+))|\buser_\w+="([^"\n]+)"`)

	comment = regexp.MustCompile(`(?m)^\s*(#|//|--|%).*`)
	envLine = regexp.MustCompile(`(?m)^(?:export )?(\w+)=(.*)`)
)

// Add adds values that are known to be secret.
func (f *Finder) Add(values ...string) { f.found = append(f.found, values...) }

// SearchVariable searches an environment variable or a build argument.
func (f *Finder) SearchVariable(name, value string) {
	f.search(value)
	if !f.ForDigest {
		f.learned.LearnVariable(name, value)
	} else if secretName.MatchString(name) && !plainName.MatchString(name) {
		f.Add(strings.Split(value, "\n")...)
	}
}

// SearchCommand searches the words of command lines.
func (f *Finder) SearchCommand(words []string) {
	line := strings.Join(words, " ")
	f.search(line)
	if !f.ForDigest {
		f.learned.learnValue(line)
	}
}

// SearchFile searches the text of a configuration file or an env file.
func (f *Finder) SearchFile(text string) {
	f.search(comment.ReplaceAllString(text, ""))
	for _, match := range envLine.FindAllStringSubmatch(text, -1) {
		f.SearchVariable(match[1], strings.Trim(match[2], "\"' \r"))
	}
}

func (f *Finder) search(text string) {
	for _, match := range inConfiguration.FindAllStringSubmatch(text, -1) {
		f.Add(match[1:]...)
	}
}

// Values returns the secrets, the longest first. It drops those that occur in the public text, such
// as a password that is the name of an image. Hiding those would reveal them, and garble a log.
func (f *Finder) Values(public string) []string {
	const shortest = 4
	public = "true false none required password secret " + public
	values := slices.Concat(f.found, f.learned.found)
	for _, value := range values {
		plain, _ := url.PathUnescape(value) // empty if it is not escaped properly
		values = append(values, plain)
	}
	values = slices.DeleteFunc(values, func(v string) bool { return len(v) < shortest || strings.Contains(public, v) })
	if !f.ForDigest {
		for _, value := range values {
			values = append(values, spellings(value)...)
		}
	}
	return longestFirst(values)
}

// longestFirst sorts secrets and drops repeats. One secret may contain another.
func longestFirst(secrets []string) []string {
	slices.SortFunc(secrets, func(a, b string) int { return cmp.Or(len(b)-len(a), strings.Compare(a, b)) })
	return slices.Compact(secrets)
}

// Replacer returns what replaces secrets, which are ordered as by Finder.Values.
func Replacer(secrets []string) *strings.Replacer {
	var pairs []string
	for _, secret := range secrets {
		pairs = append(pairs, secret, Hidden)
	}
	return strings.NewReplacer(pairs...)
}
