package secret

import (
	"regexp"
	"strings"
)

// This file decides from a name whether its value is a secret.

// Stored subjects depend on these two patterns; see Finder.ForDigest. Add new words below them.
var (
	secretName = regexp.MustCompile(`(?i)(PASS(WORD|WD|PHRASE)?S?|PWD|_PW|SECRET|TOKEN|CREDENTIALS?|COOKIE|AUTH|SALT|_KEY|APIKEY|KEY_BASE)$|(PASSWORD|SECRET|TOKEN|API_?KEY)_`)
	plainName  = regexp.MustCompile(`(?i)(ROUTING|PARTITION|BINDING|STREAM|QUEUE)_?KEY$|_(FILE|PATH|DIR|LOCATION|NAME|LENGTH|ENABLED|URL|TTL|TYPE)$`)
)

// These patterns apply to a name whose words are joined by underscores.
var (
	furtherSecretName = regexp.MustCompile(`(?i)(^|_)(PW|PSK|PEPPER|PASSCODE|SECRETS|JAAS_CONFIG|CREDS|JWT)$|_KEY(_BASE)?$|` +
		`(ACCESS|SECRET|PRIVATE|ENCRYPTION|SIGNING|MASTER)KEY$|(ENCRYPTION|SIGNING|PRIVATE|API)_KEYS$|(_PW|_PASS|_PWD|_KEY)_?\d+$|` +
		`_(PW|PASS|PWD)_|(ENCRYPTION|SIGNING|PRIVATE|MASTER)_?KEY_|DBPW$|` +
		`(PASS(WORD|WD|PHRASE)|SECRET|TOKEN|APIKEY)_?\d+$|(API|ACCESS|AUTH|BEARER|REFRESH)_?TOKENS$`)
	furtherPlainName = regexp.MustCompile(`(?i)(^|_)(IDEMPOTENCY|IDEMPOTENT|DEDUP|DEDUPE|DEDUPLICATION|MESSAGE|RECORD|ORDER|ORDERING|SORT|SHARD|SHARDING|` +
		`GROUP|CORRELATION|CACHE|LOCK|LIST|SET|OBJECT|FOREIGN|PUBLIC|BY|PER)_?KEY$|(^|_)BYPASS$|` +
		`_(ENV|HEADER|ENDPOINT|URI|ISSUER|AUDIENCE|ALGORITHM|MODE|PREFIX|SIZE|COUNT|LIMIT|TIMEOUT|INTERVAL|EXPIRY|SECONDS|MS)$`)
	// doubtfulName matches the names that as often hold a count, a pattern or the name of a header.
	doubtfulName = regexp.MustCompile(`(?i)(^|_)(TOKENS|AUTH_?HEADER)$|_PAT$`)
	// listName matches the names that may hold several secrets.
	listName = regexp.MustCompile(`(?i)(TOKEN|KEY|SECRET|PASSWORD)S$`)

	wordBoundary = regexp.MustCompile(`([a-z0-9])([A-Z])|[.-]`)
)

// isName reports whether a variable, key or flag holds a secret, as DB_PW does and ROUTING_KEY does not.
func isName(name string) bool {
	if !mentionsWord(name) || HasReference(name) {
		return false
	}
	words := wordBoundary.ReplaceAllString(name, "${1}_${2}")
	if plainName.MatchString(words) || furtherPlainName.MatchString(words) {
		return false
	}
	return secretName.MatchString(name) || furtherSecretName.MatchString(words)
}

// isDoubtfulName reports whether a name marks only a value that looks generated.
func isDoubtfulName(name string) bool {
	return doubtfulName.MatchString(wordBoundary.ReplaceAllString(name, "${1}_${2}"))
}

var (
	tokenLetters = regexp.MustCompile(`^\w[\w+/=%.,~-]{7,}$`)
	// mixedLetters matches a digit beside a letter, or a capital inside a word.
	mixedLetters = regexp.MustCompile(`[A-Za-z]\d|\d[A-Za-z]|[a-z][A-Z]`)
)

// looksGenerated reports whether a value has the form of a token, and not of a number or a phrase.
func looksGenerated(value string) bool {
	return tokenLetters.MatchString(value) && mixedLetters.MatchString(value)
}

// plainValue matches a switch, a variable, a placeholder of a scenario, or the path of a key file.
var plainValue = regexp.MustCompile(`^(|(?i:true|false|yes|no|on|off|none)|\$\{\w+\}|\$[A-Z][A-Z_]*|\{[a-z_.-]+\}|[\w{}.-]*/[\w{}./-]+\.(key|pem)|` + Hidden + `)$`)

// isVariable reports whether a variable's name marks its value as a secret.
func isVariable(name, value string) bool {
	isMarked := isName(name) || looksGenerated(value) && isDoubtfulName(name)
	return isMarked && !plainValue.MatchString(value) && !HasReference(value)
}

// method matches a setting that chooses a method of authentication, such as "--auth=trust".
var method = regexp.MustCompile(`(?i)auth=(trust|reject|peer|ident|md5|password|scram-sha-\d+|basic|digest|bearer|plain|ldap|cert|oauth2?|oidc|sasl|iam|enabled|disabled|required)$`)

func namesMethod(k Known) bool { return method.MatchString(k.Before + "=" + k.Value) }

// Stored subjects depend on this pattern too, because they have no digest of such a file.
var fileName = regexp.MustCompile(`(?i)secret|passw|token|credential|^\.env|\.(env|key|pem|p12|pfx|jks|creds)$`)

// IsFileName reports whether the name of a file suggests that it holds a secret.
func IsFileName(name string) bool { return fileName.MatchString(name) }

var mention = regexp.MustCompile(`(?i)pass|pwd|secret|token|credential|auth|api.?key|://[^/\s]*@|\W-[aup]\b`)

// MayBeIn reports whether a setting, written name=value, may hold a secret. It errs towards true,
// for callers that can leave out the whole value.
func MayBeIn(setting string) bool {
	name, value, _ := strings.Cut(setting, "=")
	if mention.MatchString(setting) || isVariable(name, value) {
		return true
	}
	var r Redactor
	r.SearchLists(value)
	return r.Text(value) != value
}
