package secret

import (
	"regexp"
	"slices"
	"strings"
)

var (
	// mayHoldSecret lists parts of all the patterns, to skip most lines quickly.
	mayHoldSecret = strings.Fields("pass pw psk auth secret token cookie cred jwt key salt pepper jaas user_ bearer _pat -pat .pat sig= signature= :// " + TokenPrefix)

	// urlToken matches a lone name in a URL, if it is long or if the scheme makes it a token.
	urlToken   = regexp.MustCompile(`\b((?:nats|tls|wss?|https?|rediss?)://)([^\s/@:"]+)@|(://)(\w{12,})@`)
	privateKey = regexp.MustCompile(`(?s)-----BEGIN [A-Z ]*PRIVATE KEY-----.*?(-----END [A-Z ]*PRIVATE KEY-----|$)`)
	// addressPassword matches user:password@host:port, and the form that MySQL's driver uses.
	addressPassword = regexp.MustCompile(`(?:^|[\s=])([\w.-]+:)([^\s/]\S*)@(?:tcp\(|unix\(|[\w.-]+:\d{2,5}\b)`)
)

// Redactor replaces the secrets in a file that is to be published. Besides those that its Finder has
// learned, it replaces what its form or the name before it marks as a secret. Its zero value is
// ready to use.
type Redactor struct {
	Finder
	// Public lists the words that are published anyway; see NewHider.
	Public []string

	cached  *Hider
	learned int // the number of secrets that cached knows
}

func (r *Redactor) hider() *Hider {
	if r.learned != len(r.known) {
		r.cached = NewHider(r.known, strings.Join(r.Public, " "))
		r.learned = len(r.known)
	}
	return r.cached
}

// mentionsWord reports whether text contains a word of mayHoldSecret.
func mentionsWord(text string) bool {
	lower := strings.ToLower(text)
	return slices.ContainsFunc(mayHoldSecret, func(word string) bool { return strings.Contains(lower, word) })
}

// Text redacts plain text, such as a log or a configuration file. It replaces the learned secrets
// first, because a pattern would take only the first word of one that has spaces.
func (r *Redactor) Text(text string) string { return hideByForm(r.hider().Quoted(text)) }

// hideByForm replaces what a text itself marks as secret.
func hideByForm(text string) string {
	if strings.Contains(text, "PRIVATE KEY-----") {
		text = privateKey.ReplaceAllLiteralString(text, Hidden)
	}
	var out strings.Builder
	for line := range strings.Lines(text) {
		if mentionsWord(line) {
			line = hideMarked(line, func(Known) {})
			line = urlToken.ReplaceAllStringFunc(line, hideToken)
			line = Hide(line)
		}
		out.WriteString(line)
	}
	return out.String()
}

func hideToken(url string) string {
	if HasReference(url) {
		return url
	}
	return urlToken.ReplaceAllString(url, "${1}${3}"+Hidden+"@")
}
