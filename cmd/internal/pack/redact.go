package pack

import (
	"bytes"
	"encoding/json"
	"html"
	"maps"
	"regexp"
	"slices"
	"strings"

	"pestle/internal/document"
	"pestle/internal/secret"
)

const hidden = "REDACTED"

// secretName matches the name of a key, flag or variable whose value is a secret. The word
// must end the name, so that --token-file and auth_timeout keep their values.
const secretName = `(?:password|passwd|passphrase|requirepass|masterauth|sshpass|[_.-]pwd|[_.-]pass|[_.-]auth|secret|token|cookie|credentials?|(?:api|access|secret|private)[_.-]?key|jaas\.config)`

// secretValue matches a quoted text or a word.
const secretValue = `(?:(\\?")(?:[^"\\\n]|\\[^"\n])*\\?"|(')[^'\n]*'|[^\s"',;&\\]+)`

var (
	// mayHoldSecret lists parts of all the patterns below, to skip most lines quickly.
	mayHoldSecret = []string{"pass", "pwd", "auth", "secret", "token", "cookie", "credential", "key", "jaas", "bearer", "://", "pestle_"}

	assignment = regexp.MustCompile(`(?i)(` + secretName + `\\?["']?[ \t]*[=:][ \t]*|(?:(?:^|[\s'"\[])--?(?:[\w.-]*` + secretName + `|pass|auth)|^[ \t]*(?:requirepass|masterauth))["']?,?[ \t]+|` +
		`--(?:pass|auth)=|\bbearer[ \t]+|authorization["']?[=:][ \t]*["']?basic[ \t]+)` + secretValue)
	urlPassword = regexp.MustCompile(`://[^\s/@:"]*:([^\s/@"]+)@`)
	urlToken    = regexp.MustCompile(`\b((?:nats|tls|wss?|https?|rediss?)://)([^\s/@:"]+)@`) // with these schemes, a lone name is a token
	privateKey  = regexp.MustCompile(`(?s)-----BEGIN [A-Z ]*PRIVATE KEY-----.*?(-----END [A-Z ]*PRIVATE KEY-----|$)`)

	secretKey  = regexp.MustCompile(`(?i)` + secretName + `$`)
	secretFlag = regexp.MustCompile(`(?i)^--?([\w.-]*` + secretName + `|pass|auth)$`)
	jsonString = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)
	htmlText   = regexp.MustCompile(`(?s)<style>.*?</style>|<script>.*?</script>|>[^<]+`)
)

// minKnownSecret is the length from which a secret of the plan is replaced wherever it occurs.
// A shorter one would also match ordinary words.
const minKnownSecret = 6

// redactor replaces secrets in text. While learning, it remembers them, to replace them later
// even where nothing marks them as secret.
type redactor struct {
	learning  bool
	known     []string
	arguments map[argument]*regexp.Regexp
}

// learn remembers the secrets in a JSON file.
func (r *redactor) learn(data []byte) {
	r.learning = true
	r.json(data)
	r.learnCommands(string(data))
}

// learnCommands remembers the secrets in the commands of a JSON or YAML file.
func (r *redactor) learnCommands(text string) {
	r.learning = true
	for _, a := range secretArguments(text, listWord) {
		r.foundArgument(a)
	}
	r.learning = false
	slices.SortFunc(r.known, func(a, b string) int { return len(b) - len(a) }) // one secret may contain another
}

func (r *redactor) foundArgument(a argument) {
	if !r.learning || r.arguments[a] != nil {
		return
	}
	if r.arguments == nil {
		r.arguments = map[argument]*regexp.Regexp{}
	}
	r.arguments[a] = a.pattern()
	r.found(a.secret)
}

func (r *redactor) found(secret string) {
	if r.learning && len(secret) >= minKnownSecret && secret != hidden {
		r.known = append(r.known, secret)
	}
}

// suspect reports whether text may contain a secret.
func (r *redactor) suspect(text string) bool {
	for a := range r.arguments {
		if strings.Contains(text, a.before) {
			return true
		}
	}
	lower := strings.ToLower(text)
	return slices.ContainsFunc(mayHoldSecret, func(part string) bool { return strings.Contains(lower, part) }) ||
		slices.ContainsFunc(r.known, func(secret string) bool { return strings.Contains(text, secret) })
}

// text redacts plain text, such as a log or a configuration file.
func (r *redactor) text(text string) string {
	if strings.Contains(text, "PRIVATE KEY-----") {
		text = privateKey.ReplaceAllLiteralString(text, hidden)
	}
	longestFirst := func(a, b argument) int { return len(b.secret) - len(a.secret) }
	for _, a := range slices.SortedFunc(maps.Keys(r.arguments), longestFirst) {
		text = r.arguments[a].ReplaceAllString(text, "${1}"+hidden+"${2}")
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

func (r *redactor) line(line string) string {
	line = assignment.ReplaceAllStringFunc(line, func(match string) string {
		parts := assignment.FindStringSubmatch(match)
		if parts == nil {
			return hidden
		}
		quote := parts[2] + parts[3]
		r.found(strings.Trim(match[len(parts[1]):], `\"'`))
		return parts[1] + quote + hidden + quote
	})
	for _, match := range urlPassword.FindAllStringSubmatch(line, -1) {
		r.found(match[1])
	}
	for _, match := range urlToken.FindAllStringSubmatch(line, -1) {
		r.found(match[2])
	}
	line = urlToken.ReplaceAllString(line, "${1}"+hidden+"@")
	if !r.learning {
		for _, secret := range r.known {
			line = strings.ReplaceAll(line, secret, hidden)
		}
	}
	return secret.Hide(line)
}

// json redacts the strings of a JSON text, and keeps every other byte.
func (r *redactor) json(data []byte) []byte {
	var out bytes.Buffer
	previous, end := "", 0
	for _, at := range jsonString.FindAllIndex(data, -1) {
		literal, between := data[at[0]:at[1]], string(bytes.TrimSpace(data[end:at[0]]))
		out.Write(data[end:at[0]])
		end = at[1]
		var value string
		if json.Unmarshal(literal, &value) != nil {
			value = string(literal[1 : len(literal)-1])
		}
		redacted := r.text(value)
		if value != "" && (between == ":" && secretKey.MatchString(previous) || between == "," && (secretFlag.MatchString(previous) || r.arguments[argument{previous, value}] != nil)) {
			r.foundArgument(argument{previous, value})
			redacted = hidden
		}
		if previous = value; redacted != value {
			literal, _ = document.Line(redacted) // a string always encodes
		}
		out.Write(literal)
	}
	out.Write(data[end:])
	return out.Bytes()
}

// jsonLines redacts a file with one JSON value on each line.
func (r *redactor) jsonLines(data []byte) []byte {
	var out bytes.Buffer
	for line := range bytes.Lines(data) {
		if r.suspect(string(line)) {
			line = r.json(line)
		}
		out.Write(line)
	}
	return out.Bytes()
}

// html redacts the text of a report. It leaves the style sheet and the script alone, because the
// page's security policy holds their hashes.
func (r *redactor) html(page []byte) []byte {
	return htmlText.ReplaceAllFunc(page, func(match []byte) []byte {
		if match[0] != '>' {
			return match
		}
		text := html.UnescapeString(string(match[1:]))
		if redacted := r.text(text); redacted != text {
			return []byte(">" + html.EscapeString(redacted))
		}
		return match
	})
}
