package secret

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

var (
	// mayHoldSecret lists parts of all the patterns, to skip most lines quickly.
	mayHoldSecret = strings.Fields("pass pw psk auth secret token cookie credential key salt pepper jaas user_ bearer :// " + TokenPrefix)

	// urlToken matches a lone name in a URL, if it is long or if the scheme makes it a token.
	urlToken   = regexp.MustCompile(`\b((?:nats|tls|wss?|https?|rediss?)://)([^\s/@:"]+)@|(://)(\w{12,})@`)
	privateKey = regexp.MustCompile(`(?s)-----BEGIN [A-Z ]*PRIVATE KEY-----.*?(-----END [A-Z ]*PRIVATE KEY-----|$)`)
	// addressPassword matches user:password@host:port, and the form that MySQL's driver uses.
	addressPassword = regexp.MustCompile(`(?:^|[\s=])([\w.-]+:)([^\s/]\S*)@(?:tcp\(|unix\(|[\w.-]+:\d{2,5}\b)`)
)

// minKnown is the length from which a learned secret is replaced wherever it occurs. A shorter
// one would also match ordinary words.
const minKnown = 6

// Redactor replaces the secrets in a text that is to be published. It recognises a secret by its
// form or by the name before it. Once it has learned a secret, it also replaces it where nothing
// marks it. Its zero value is ready to use.
type Redactor struct {
	// Public lists the words that are published anyway, such as a topic. A secret that equals one
	// is replaced only where it is marked.
	Public []string

	learning  bool
	found     []string // the learned secrets
	known     []string // the spellings of those that are replaced everywhere, the longest first
	arguments map[argument]*regexp.Regexp
}

// LearnJSON remembers the secrets in a JSON file.
func (r *Redactor) LearnJSON(data []byte) {
	r.learning = true
	r.JSON(data)
	r.learning = false
	r.LearnCommands(string(data))
}

// LearnCommands remembers the secrets in the commands of a JSON or YAML file.
func (r *Redactor) LearnCommands(text string) {
	for _, a := range secretArguments(text, listWord) {
		r.rememberArgument(a)
	}
}

// LearnVariable remembers the secrets in a variable or a setting.
func (r *Redactor) LearnVariable(name, value string) {
	if isVariable(name, value) {
		r.rememberArgument(argument{name, value})
	}
	r.learnValue(value)
}

// learnValue remembers the secrets that a value or a command line marks itself.
func (r *Redactor) learnValue(value string) {
	r.learning = true
	r.Text(value)
	r.learning = false
	r.LearnCommands(value)
	for _, secret := range wholeSecrets(value) {
		r.remember(secret)
	}
}

func (r *Redactor) rememberArgument(a argument) {
	if r.arguments[a] != nil || strings.TrimSpace(a.secret) == "" {
		return
	}
	if r.arguments == nil {
		r.arguments = map[argument]*regexp.Regexp{}
	}
	r.arguments[a] = a.pattern()
	r.remember(a.secret)
}

// remember stores each line of a secret, because text is redacted line by line.
func (r *Redactor) remember(secret string) {
	for line := range strings.Lines(secret) {
		line = strings.TrimSpace(line)
		if strings.Contains(Hidden, line) {
			continue
		}
		r.found = append(r.found, line)
		if len(line) >= minKnown && !slices.Contains(r.Public, line) {
			r.known = longestFirst(append(r.known, spellings(line)...))
		}
	}
}

// spellings returns a secret as it is written in plain text, strings, URLs and shell commands.
func spellings(secret string) []string {
	inJSON, _ := json.Marshal(secret) // a string always encodes
	inGo := strconv.Quote(secret)
	list := []string{
		secret, string(inJSON[1 : len(inJSON)-1]), inGo[1 : len(inGo)-1], url.QueryEscape(secret), url.PathEscape(secret),
		strings.ReplaceAll(url.QueryEscape(secret), "+", "%20"),
	}
	for _, apostrophe := range []string{`''`, `\'`, `'\''`} {
		list = append(list, strings.ReplaceAll(secret, "'", apostrophe))
	}
	inPython := strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(secret)
	inASCII := escapeNonASCII(inGo[1 : len(inGo)-1])
	list = append(list, inPython, inASCII, strings.ReplaceAll(inASCII, "/", `\/`))
	if plain, _ := url.PathUnescape(secret); len(plain) >= minKnown { // empty if it is not escaped properly
		list = append(list, plain)
	}
	return list
}

// escapeNonASCII writes each character outside ASCII as the JSON of Python and PHP does.
func escapeNonASCII(text string) string {
	var out strings.Builder
	for _, unit := range utf16.Encode([]rune(text)) {
		if unit < utf8.RuneSelf {
			out.WriteByte(byte(unit))
		} else {
			fmt.Fprintf(&out, `\u%04x`, unit)
		}
	}
	return out.String()
}

// suspect reports whether text may contain a secret.
func (r *Redactor) suspect(text string) bool {
	for a := range r.arguments {
		if strings.Contains(text, a.before) {
			return true
		}
	}
	return mentionsWord(text) || slices.ContainsFunc(r.known, func(secret string) bool { return strings.Contains(text, secret[:minKnown]) })
}

// mentionsWord reports whether text contains a word of mayHoldSecret.
func mentionsWord(text string) bool {
	lower := strings.ToLower(text)
	return slices.ContainsFunc(mayHoldSecret, func(word string) bool { return strings.Contains(lower, word) })
}

// Text redacts plain text, such as a log or a configuration file.
func (r *Redactor) Text(text string) string {
	if strings.Contains(text, "PRIVATE KEY-----") {
		text = privateKey.ReplaceAllLiteralString(text, Hidden)
	}
	if r.learning {
		r.learnMarked(text)
		return text
	}
	longer := func(a, b argument) int { return len(b.secret) - len(a.secret) }
	for _, a := range slices.SortedFunc(maps.Keys(r.arguments), longer) {
		if strings.Contains(text, a.before) {
			text = r.arguments[a].ReplaceAllString(text, "${1}"+Hidden+"${2}")
		}
	}
	var out strings.Builder
	for line := range strings.Lines(text) {
		if r.suspect(line) {
			line = r.line(line)
		}
		out.WriteString(line)
	}
	return out.String()
}

// learnMarked remembers the secrets that a text marks.
func (r *Redactor) learnMarked(text string) {
	for line := range strings.Lines(text) {
		hideMarked(line, r.remember)
	}
	for _, match := range urlPassword.FindAllStringSubmatch(text, -1) {
		r.remember(match[2])
	}
	for _, match := range urlToken.FindAllStringSubmatch(text, -1) {
		r.remember(match[2] + match[4])
	}
	for _, match := range addressPassword.FindAllStringSubmatch(text, -1) {
		r.rememberArgument(argument{match[1], match[2]})
	}
}

// line replaces the learned secrets first, because a pattern would take only the first word of one
// that has spaces.
func (r *Redactor) line(line string) string {
	mayBeCut := len(line) >= minCutLine
	for _, secret := range r.known {
		line = strings.ReplaceAll(line, secret, Hidden)
	}
	if mayBeCut {
		line = r.hideCutEnd(line)
	}
	line = hideMarked(line, func(string) {})
	return Hide(urlToken.ReplaceAllString(line, "${1}${3}"+Hidden+"@"))
}

// minCutLine is less than the length at which histories and reports cut a line of a log.
const minCutLine = 100

// hideCutEnd replaces the start of a learned secret at the end of a line.
func (r *Redactor) hideCutEnd(line string) string {
	text := strings.TrimRight(line, "…\n")
	for _, secret := range r.known {
		for length := len(secret) - 1; length >= minKnown; length-- {
			if before, isCut := strings.CutSuffix(text, secret[:length]); isCut {
				return before + Hidden + line[len(text):]
			}
		}
	}
	return line
}
