package secret

import (
	"regexp"
	"slices"
	"strings"

	"pestle/internal/textfile"
)

// Finder collects the secrets in the configuration of programs, which may print them. Its zero
// value is ready to use.
type Finder struct {
	known  []Known
	stable []string // what the rules of ForDigest have found
}

var (
	comment = regexp.MustCompile(`(?m)^\s*(#|//|--|%).*`)
	envLine = regexp.MustCompile(`(?m)^(?:export )?(\w+)=(.*)`)
	// scriptFlag matches the flag with which a shell takes a whole command line as one word.
	scriptFlag = regexp.MustCompile(`^-[a-z]*c$`)
	// authorization matches a variable or a header with credentials, which may follow their scheme.
	authorization = regexp.MustCompile(`(?i)^[\w-]*(?:authorization(?:_header)?=(?:\w+ )?|auth[_-]?header=\w+ )(\S+)$`)
)

// Known returns the secrets that f has found.
func (f *Finder) Known() []Known { return slices.Clone(f.known) }

// Add adds secrets that were found in another way.
func (f *Finder) Add(secrets ...Known) {
	for _, k := range secrets {
		hasValue := strings.TrimSpace(k.Value) != "" && !HasReference(k.Value)
		if hasValue && !namesMethod(k) && !slices.Contains(f.known, k) {
			f.known = append(f.known, k)
		}
	}
}

// AddFile adds the content of a file that holds nothing but a secret.
func (f *Finder) AddFile(content string) {
	f.addFile(content)
	f.searchDecoded(content, (*Finder).addFile)
}

// searchDecoded repeats a search in the text of a file that is not plain UTF-8 with LF. The digests
// of stored subjects rest on the search of its bytes, so ForDigest ignores what this one finds.
func (f *Finder) searchDecoded(content string, search func(*Finder, string)) {
	if text := string(textfile.Decode([]byte(content))); text != content {
		var decoded Finder
		search(&decoded, text)
		f.Add(decoded.known...)
	}
}

func (f *Finder) addFile(content string) {
	f.Add(Known{Value: strings.TrimSpace(content)})
	f.stable = append(f.stable, strings.Split(strings.TrimSpace(content), "\n")...)
}

// SearchVariable searches an environment variable, a build argument or a setting.
func (f *Finder) SearchVariable(name, value string) {
	f.searchStableVariable(name, value)
	if isVariable(name, value) {
		f.Add(Known{Before: name, Value: value})
		f.addItems(name, value)
	} else if login := authorization.FindStringSubmatch(name + "=" + value); login != nil {
		f.addUnlessPlain(Known{Value: login[1]})
	}
	f.SearchText(value)
}

// addItems adds each secret of a list such as API_TOKENS, because a program uses one at a time.
func (f *Finder) addItems(name, list string) {
	if !listName.MatchString(name) {
		return
	}
	for _, item := range strings.Fields(strings.ReplaceAll(list, ",", " ")) {
		if item != list && looksGenerated(item) {
			f.Add(Known{Value: item})
		}
	}
}

// SearchCommand searches the words of command lines.
func (f *Finder) SearchCommand(words []string) {
	line := strings.Join(words, " ")
	f.searchStable(line)
	f.SearchText(line)
	for i, word := range words {
		name, value, _ := strings.Cut(word, "=")
		isScript := i > 0 && scriptFlag.MatchString(words[i-1])
		if i > 0 && flagWord.MatchString(words[i-1]) && isVariable(words[i-1], word) && !syntax.MatchString(word) {
			f.Add(Known{Before: words[i-1], Value: word})
		} else if !isScript && !strings.ContainsRune(name, ' ') && flagWord.MatchString(name) && isVariable(name, value) {
			f.Add(Known{Before: name, Value: value})
		}
		f.SearchText(word)
	}
}

// SearchFile searches the content of a configuration file or an env file.
func (f *Finder) SearchFile(content string) {
	f.searchFile(content)
	f.searchDecoded(content, (*Finder).searchFile)
}

func (f *Finder) searchFile(text string) {
	for _, value := range f.searchStable(comment.ReplaceAllString(text, "")) {
		if !plainValue.MatchString(value) {
			f.Add(Known{Value: value})
		}
	}
	for _, match := range envLine.FindAllStringSubmatch(text, -1) {
		value := strings.Trim(match[2], "\"' \r")
		f.SearchVariable(match[1], value)
		if uncommented, _, hasComment := strings.Cut(value, " #"); hasComment && isName(match[1]) {
			f.Add(Known{Before: match[1], Value: strings.Trim(uncommented, "\"' ")})
		}
	}
}

// SearchLists searches the commands of a JSON or YAML text.
func (f *Finder) SearchLists(text string) { f.Add(secretArguments(text, listWord)...) }

// SearchText searches a value or a command line for the secrets that it marks itself.
func (f *Finder) SearchText(text string) {
	for _, key := range privateKey.FindAllString(text, -1) {
		f.Add(Known{Value: key})
	}
	for line := range strings.Lines(text) {
		if mentionsWord(line) {
			hideMarked(line, func(k Known) { f.Add(k) })
		}
	}
	for _, match := range urlPassword.FindAllStringSubmatch(text, -1) {
		f.addUnlessPlain(Known{Before: match[1], Value: match[2]})
	}
	for _, match := range urlToken.FindAllStringSubmatch(text, -1) {
		f.addUnlessPlain(Known{Value: match[2] + match[4]})
	}
	for _, match := range addressPassword.FindAllStringSubmatch(text, -1) {
		f.addUnlessPlain(Known{Before: match[1], Value: match[2]})
	}
	for _, value := range append(wholeSecrets(text), vendorTokens(text)...) {
		f.Add(Known{Value: value})
	}
	f.SearchLists(text)
}

func (f *Finder) addUnlessPlain(k Known) {
	if !plainValue.MatchString(k.Value) {
		f.Add(k)
	}
}

// SearchData searches a message. It takes only distinctive values, because a field such as
// account_key is seldom secret.
func (f *Finder) SearchData(text string) {
	var all Finder
	all.SearchText(text)
	for _, k := range all.known {
		if IsDistinctive(k.Value) && !placeholder.MatchString(k.Value) {
			f.Add(k)
		}
	}
}
