package secret

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"pestle/internal/textfile"
)

// A digest leaves out the secrets of what it hashes. The rules in this file never change, because a
// new rule would make an unchanged project differ from its stored subject.

// inConfiguration matches a password in a URL, after a flag or a key, and in a JAAS entry. It would
// also match prose.
var inConfiguration = regexp.MustCompile(`(?i)://[^/\s:@]*:([^\s@/]+)@|://(\w{12,})@|(?:pass(?:word|wd)?|pwd|secret|token|masterauth|--auth|cli\s.*-a)["']?(?:[ \t]*[=:][ \t]*|[ \t]+)(?:"([^"\n]+)"|'([^'\n]+)'|([^\s"';,}]+))|\buser_\w+="([^"\n]+)"`)

// searchStable records and returns the secrets that inConfiguration finds.
func (f *Finder) searchStable(text string) (found []string) {
	for _, match := range inConfiguration.FindAllStringSubmatch(text, -1) {
		found = append(found, match[1:]...)
	}
	f.stable = append(f.stable, found...)
	return found
}

func (f *Finder) searchStableVariable(name, value string) {
	f.searchStable(value)
	if secretName.MatchString(name) && !plainName.MatchString(name) {
		f.stable = append(f.stable, strings.Split(value, "\n")...)
	}
}

// ForDigest returns what removes the secrets from a text that is to be hashed. It keeps those that
// occur in the public text.
func (f *Finder) ForDigest(public string) *strings.Replacer {
	const shortest = 4
	public = "true false none required password secret " + public
	values := slices.Clone(f.stable)
	for _, value := range f.stable {
		plain, _ := url.PathUnescape(value) // empty if it is not escaped properly
		values = append(values, plain)
	}
	values = slices.DeleteFunc(values, func(v string) bool { return len(v) < shortest || strings.Contains(public, v) })
	var pairs []string
	for _, value := range longestFirst(values) {
		pairs = append(pairs, value, Hidden)
	}
	return strings.NewReplacer(pairs...)
}

// SettingsDigest returns a digest of a settings file without its secrets, or "" if it cannot be read.
func SettingsDigest(path string) string {
	data := readSmall(path)
	if data == nil {
		return ""
	}
	var f Finder
	text := comment.ReplaceAllString(string(textfile.Decode(data)), "")
	f.SearchFile(text)
	for _, match := range settingLine.FindAllStringSubmatch(text, -1) {
		f.searchStableVariable(match[1], strings.Trim(match[2], "\"', \r"))
	}
	return fmt.Sprintf("%x", sha256.Sum256([]byte(f.ForDigest("").Replace(text))))
}

var settingLine = regexp.MustCompile(`(?m)^\s*"?([\w.-]+)"?[ \t]*[=:](.*)`)

// longestFirst sorts secrets and drops repeats. One secret may contain another.
func longestFirst(secrets []string) []string {
	slices.SortFunc(secrets, func(a, b string) int { return cmp.Or(len(b)-len(a), strings.Compare(a, b)) })
	return slices.Compact(secrets)
}
