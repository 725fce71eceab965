// Package secret is Pestle's one detector of secrets. It hides them in text that is stored, printed
// or attached to a bug report. It writes no file itself.
//
// A Finder learns the secrets in the configuration of programs. A Hider removes those from the
// programs' output, and a Sealer replaces them in settings by their names. A Redactor cleans the
// files of a bug report. Hide replaces tokens and the passwords of URLs in a message.
//
//	var f secret.Finder
//	f.SearchVariable("DB_PW", "hunter2")
//	h := secret.NewHider(f.Known(), "")
//	h.Quoted("login with hunter2 failed") // login with REDACTED failed
//
//	secret.Hide("GET http://ann:hunter2@mq1/stats") // GET http://ann:xxxxx@mq1/stats
package secret

import "regexp"

// TokenPrefix starts every token, so that people and secret scanners recognise one.
const TokenPrefix = "pestle_"

// Hidden stands in the place of a secret.
const Hidden = "REDACTED"

var (
	tokenForm   = regexp.MustCompile(TokenPrefix + `[A-Z2-7]{26,}`) // the prefix and crypto/rand.Text
	urlPassword = regexp.MustCompile(`(://[^\s/@:"]*:)([^\s/@"]+(?:@[^\s/@"?,]+)*)@`)
)

// ContainsToken reports whether anything in text has the form of a token.
func ContainsToken(text string) bool { return tokenForm.MatchString(text) }

// HideTokens replaces everything in text that has the form of a token.
func HideTokens(text string) string { return tokenForm.ReplaceAllLiteralString(text, Hidden) }

// Hide is like HideTokens, and also replaces the password of every URL in text.
func Hide(text string) string {
	return urlPassword.ReplaceAllStringFunc(HideTokens(text), func(login string) string {
		if HasReference(login) {
			return login
		}
		return urlPassword.ReplaceAllString(login, "${1}xxxxx@")
	})
}
