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
//
// # Where a run searches
//
// A run searches its plan, its environment, and the variables and files that target.auth names.
// It searches a program's .env files, its settings with a usual name such as config.yaml, and the
// files that a variable or an argument names. At its end, it searches the project's settings files
// that were opened, or all of them where it cannot observe that. In a Compose project, it also searches
// the services' variables, commands, build arguments, secrets, env files and mounted files.
//
// A secret is recognised by its form, such as a private key or a password in a URL, or by its name,
// such as DB_PW or --token. A doubtful name, such as GITHUB_PAT, counts only if the value looks
// generated: one word of at least 8 characters, with a digit beside a letter or a capital after a
// small letter. ROUTING_KEY, MAX_TOKENS=4096 and values such as true or ${NAME} are kept.
//
// An inherited variable or a value in a settings file needs no such name if it looks random:
// it changes three times between letters and digits or to a capital, or once within 16 such characters.
// A path, a URL, and the name of a build or a machine, such as GITHUB_SHA, are kept, except for
// a long generated word at the end of a URL, such as the key of a webhook.
//
// # Where a value is hidden
//
// The more ordinary a value is, the more context it needs. Otherwise a password such as 1 would
// damage every message id.
//
//	hunter2              everywhere, also in base64 and with the escapes of JSON, URLs and HTML
//	swordfish            in what a program prints, also in base64
//	sesame, 4711         as a whole word in what a program prints
//	1, guest, the topic  after the name, flag or user that marked it, as in DB_PW=1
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
