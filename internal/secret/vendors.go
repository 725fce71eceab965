package secret

import (
	"cmp"
	"regexp"
)

// vendorToken matches the keys and tokens that their issuers mark with a prefix, a signed JSON Web
// Token, and the private part of a chat's webhook. Its only group is that part.
var vendorToken = regexp.MustCompile(`\b(?:gh[opsur]_|github_pat_|glpat-|[rs]k_(?:live|test)_|whsec_|xox[abprs]-|sk-|npm_|pypi-|hf_|AIza|hvs\.|SG\.)[\w.-]{20,}` +
	`|\beyJ[\w-]{8,}\.eyJ[\w-]{8,}\.[\w-]{16,}` +
	`|(?:hooks\.slack\.com/services|discord(?:app)?\.com/api/webhooks)/([\w/-]{16,})`)

// vendorTokens returns the tokens in a text that need no name to be recognised.
func vendorTokens(text string) (tokens []string) {
	for _, match := range vendorToken.FindAllStringSubmatch(text, -1) {
		token := cmp.Or(match[1], match[0])
		if !plainWords.MatchString(token) { // such as sk-orders-waiting-for-payment
			tokens = append(tokens, token)
		}
	}
	return tokens
}
