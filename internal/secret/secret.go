// Package secret is Pestle's one detector of secrets. It hides them in text that is logged, printed
// or attached to a bug report. It reads no file and no variable itself.
//
// Hide replaces tokens and the passwords of URLs in a message. A Finder collects the secrets in the
// configuration of programs, to remove them from their output. A Redactor cleans whole files.
//
//	secret.Hide("GET http://ann:hunter2@mq1/stats") // GET http://ann:xxxxx@mq1/stats
//
//	var r secret.Redactor
//	r.LearnVariable("DB_PW", "hunter2")
//	r.Text("login with hunter2 failed") // login with REDACTED failed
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
	return urlPassword.ReplaceAllString(HideTokens(text), "${1}xxxxx@")
}
