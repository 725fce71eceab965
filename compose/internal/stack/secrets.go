package stack

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// This file finds a project's secrets, which its services may print.

var (
	secretName = regexp.MustCompile(`(?i)(PASS(WORD|WD|PHRASE)?S?|PWD|_PW|SECRET|TOKEN|CREDENTIALS?|COOKIE|AUTH|SALT|_KEY|APIKEY|KEY_BASE)$|(PASSWORD|SECRET|TOKEN|API_?KEY)_`)
	plainName  = regexp.MustCompile(`(?i)(ROUTING|PARTITION|BINDING|STREAM|QUEUE)_?KEY$|_(FILE|PATH|DIR|LOCATION|NAME|LENGTH|ENABLED|URL|TTL|TYPE)$`)
	// secretInText matches a password in a URL, after a flag or a key, and in a JAAS entry.
	secretInText = regexp.MustCompile(`(?i)://[^/\s:@]*:([^\s@/]+)@|://(\w{12,})@|(?:pass(?:word|wd)?|pwd|secret|token|masterauth|--auth|cli\s.*-a)["']?(?:[ \t]*[=:][ \t]*|[ \t]+)(?:"([^"\n]+)"|'([^'\n]+)'|([^\s"';,}]+))|\buser_\w+="([^"\n]+)"`)
)

// largestConfig is the size of the largest file that is searched for secrets.
const largestConfig = 256 << 10

// SecretValues returns the texts that must not be stored, the longest first. known lists further ones.
func (c *Copy) SecretValues(ctx context.Context, known ...string) []string {
	found := slices.Clone(known)
	search := func(text string) {
		for _, match := range secretInText.FindAllStringSubmatch(text, -1) {
			found = append(found, match[1:]...)
		}
	}
	variable := func(name, value string) {
		if search(value); secretName.MatchString(name) && !plainName.MatchString(name) {
			found = append(found, strings.Split(value, "\n")...)
		}
	}
	for _, s := range c.Selected {
		for name, value := range s.Environment {
			variable(name, value)
		}
		arguments, _ := s.Build["args"].(object)
		for name, value := range arguments {
			variable(name, fmt.Sprint(value))
		}
		search(strings.Join(slices.Concat(s.Entrypoint, s.Command, s.Healthcheck.Test), " "))
		for i, m := range c.mountsOf(s) {
			content := ""
			switch info, err := os.Stat(m.Source); {
			case m.Type == contentMount:
				content = m.Source
			case m.Type == variableMount:
				content, _ = c.Variable(ctx, m.Source)
			case err == nil && m.isFile() && info.Size() <= largestConfig:
				data, _ := os.ReadFile(m.Source) // copying the file reports the error
				content = string(data)
			case m.Type == bindMount:
				content = envFilesIn(m.Source)
			}
			if isSecret := i >= len(s.Volumes) && i < len(s.Volumes)+len(s.Secrets); isSecret {
				found = append(found, strings.Split(strings.TrimSpace(content), "\n")...)
			}
			search(withoutComments.ReplaceAllString(content, ""))
			for _, match := range envLine.FindAllStringSubmatch(content, -1) {
				variable(match[1], strings.Trim(match[2], "\"' \r"))
			}
		}
	}
	return c.distinctive(found)
}

var envLine = regexp.MustCompile(`(?m)^(?:export )?(\w+)=(.*)`)

// envFilesIn returns the text of a directory's env files, which a service may load by itself.
func envFilesIn(dir string) (text string) {
	entries, _ := os.ReadDir(dir) // copying the directory reports the errors
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil && strings.Contains(entry.Name(), ".env") && info.Mode().IsRegular() && info.Size() <= largestConfig {
			data, _ := os.ReadFile(filepath.Join(dir, entry.Name()))
			text += string(data) + "\n"
		}
	}
	return text
}

var withoutComments = regexp.MustCompile(`(?m)^\s*(#|//|--|%).*`)

// distinctive drops the values that are ordinary words of the project, such as a password that is
// the name of its image. Hiding those would reveal them, and garble the logs.
func (c *Copy) distinctive(values []string) []string {
	const shortest = 4
	public := "true false none required password secret " + string(c.plan.Canonical())
	for _, s := range c.Selected {
		public += " " + s.Name + " " + s.Image
	}
	for _, value := range values {
		plain, _ := url.PathUnescape(value) // empty if it is not escaped properly
		values = append(values, plain)
	}
	values = slices.DeleteFunc(sortedSet(values), func(v string) bool { return len(v) < shortest || strings.Contains(public, v) })
	slices.SortStableFunc(values, func(a, b string) int { return cmp.Compare(len(b), len(a)) })
	return values
}

// Redactor returns what replaces secrets, which are ordered as by SecretValues.
func Redactor(secrets []string) *strings.Replacer {
	var pairs []string
	for _, secret := range secrets {
		pairs = append(pairs, secret, "REDACTED")
	}
	return strings.NewReplacer(pairs...)
}

// Credential returns the value of a variable that the scenario names. It comes from Pestle's own
// environment, the first broker's, the project's env files, the broker's configuration, or any
// other service.
func (c *Copy) Credential(ctx context.Context, name string) (string, error) {
	broker := c.Services[c.plan.Target.Running[0].Service]
	value := cmp.Or(os.Getenv(name), broker.Environment[name])
	if value == "" {
		value, _ = c.Variable(ctx, name)
	}
	if value == "" {
		value = c.recognizedSecret(ctx, name)
	}
	for _, s := range c.Selected {
		value = cmp.Or(value, s.Environment[name])
	}
	if value == "" {
		return "", fmt.Errorf("the scenario names the variable %s, which is set neither in your environment, nor in that of a service, nor in an env file; set it", name)
	}
	return value, nil
}
