package access

import (
	"encoding/hex"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"pestle/internal/secret"
	"pestle/internal/textfile"
)

const (
	// maxFileSize is the size limit of an access file, in bytes. It fits about 30,000 tokens.
	maxFileSize = 4 << 20
	// maxName is the longest name of a token or certificate, in characters.
	maxName = 255
)

var errEmpty = errors.New("the file is empty; add a token with pestle token create")

// Entry is one line of an access file.
type Entry struct {
	Kind    Kind      `json:"kind"`
	Name    string    `json:"name,omitempty"` // of a certificate, its common name
	Hash    Hash      `json:"-"`              // of a token
	Expires time.Time `json:"expires,omitzero"`
	Grants  []Grant   `json:"allow"`

	line int // starting at 1
}

// label returns the kind and the name, which are unique in a list.
func (e *Entry) label() string { return (&Identity{Kind: e.Kind, Name: e.Name}).String() }

// String returns the entry as a line of an access file.
func (e *Entry) String() string {
	words := []string{string(e.Kind)}
	if strings.ContainsFunc(e.Name, func(c rune) bool { return !nameRune(c) }) {
		words = append(words, strconv.Quote(e.Name))
	} else if e.Name != "" {
		words = append(words, e.Name)
	}
	if e.Kind == Token {
		words = append(words, "sha256="+hex.EncodeToString(e.Hash[:]))
	}
	if !e.Expires.IsZero() {
		words = append(words, "expires="+e.Expires.Format(time.RFC3339Nano))
	}
	return strings.Join(append(words, e.GrantTexts()...), " ")
}

// GrantTexts returns the entry's grants in the form that ParseGrant reads.
func (e *Entry) GrantTexts() (texts []string) {
	for _, g := range e.Grants {
		texts = append(texts, g.String())
	}
	return texts
}

// NewEntry checks and returns the entry of a token, whose hash is given in hexadecimal, or of a
// certificate, which has none.
func NewEntry(kind Kind, name, hash string, expires time.Time, grants []string) (*Entry, error) {
	e := &Entry{Kind: kind, Name: name, Expires: expires}
	if err := CheckName(kind, name); err != nil {
		return nil, err
	}
	if kind == Token || hash != "" {
		if err := e.parseWord("sha256=" + hash); err != nil {
			return nil, err
		}
	}
	for _, text := range grants {
		g, err := ParseGrant(text)
		if err != nil {
			return nil, err
		}
		e.Grants = append(e.Grants, g)
	}
	if len(grants) == 0 {
		return nil, fmt.Errorf("%s has no grant; add one such as publish:orders", e.label())
	}
	return e, nil
}

// List is the content of an access file.
type List struct {
	Entries []*Entry

	lines   []string // the text, so that an edit keeps the comments
	byLabel map[string]*Entry
	byHash  map[Hash]*Entry
}

func newList(lines []string) *List {
	return &List{lines: lines, byLabel: map[string]*Entry{}, byHash: map[Hash]*Entry{}}
}

// find returns the entry for a client's token or else for its certificate, or nil.
func (l *List) find(c Credentials) *Entry {
	if e := l.byHash[HashOf(c.Secret)]; e != nil || c.Secret != "" && c.Secret != CertificateSecret {
		return e
	}
	name, _ := c.CommonName()
	return l.byLabel[string(Certificate)+":"+name]
}

// ReadList reads and parses an access file.
func ReadList(path string) (*List, error) {
	data, err := textfile.Read(path, maxFileSize)
	if err != nil {
		return nil, err
	}
	return parseFile(path, data)
}

func parseFile(path string, data []byte) (*List, error) {
	list, err := ParseList(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return list, nil
}

// ParseList parses the content of an access file. It rejects an empty file, which is what a
// reader sees while an editor rewrites one.
func ParseList(data []byte) (*List, error) {
	text := textfile.Decode(data)
	if strings.TrimSpace(string(text)) == "" {
		return nil, errEmpty
	}
	l := newList(strings.Split(strings.TrimSuffix(string(text), "\n"), "\n"))
	for i, line := range l.lines {
		e, err := parseEntry(line)
		if err == nil && e != nil {
			e.line = i + 1
			err = l.index(e)
		}
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", i+1, err)
		}
	}
	return l, nil
}

func (l *List) index(e *Entry) error {
	if other := l.byLabel[e.label()]; other != nil {
		return fmt.Errorf("%s is already listed on line %d; keep one entry with all of its grants", e.label(), other.line)
	}
	if e.Kind == Token {
		if other := l.byHash[e.Hash]; other != nil {
			return fmt.Errorf("%s has the same hash as %s on line %d; create a separate token for it", e.label(), other.label(), other.line)
		}
		l.byHash[e.Hash] = e
	}
	l.byLabel[e.label()] = e
	l.Entries = append(l.Entries, e)
	return nil
}

// parseEntry parses one line. It returns nil for a comment or an empty line.
func parseEntry(line string) (*Entry, error) {
	words, err := splitWords(line)
	if err != nil || len(words) == 0 {
		return nil, err
	}
	e := &Entry{Kind: Kind(words[0])}
	switch words = words[1:]; e.Kind {
	case Anonymous:
	case Token, Certificate:
		if len(words) == 0 {
			return nil, fmt.Errorf("the %s has no name", e.Kind)
		}
		e.Name, words = words[0], words[1:]
		if err := CheckName(e.Kind, e.Name); err != nil {
			return nil, err
		}
	default:
		return nil, fmt.Errorf("an entry starts with token, certificate or anonymous, not %s; a comment starts with #", quote(string(e.Kind)))
	}
	for _, word := range words {
		if err := e.parseWord(word); err != nil {
			return nil, err
		}
	}
	switch {
	case e.Kind == Token && e.Hash == Hash{}:
		return nil, fmt.Errorf("token %s has no sha256=HASH; add tokens with pestle token create", e.Name)
	case len(e.Grants) == 0:
		return nil, fmt.Errorf("%s has no grant; add one such as publish:orders, or remove the line", e.label())
	}
	return e, nil
}

// parseWord parses an attribute or a grant.
func (e *Entry) parseWord(word string) error {
	switch key, value, _ := strings.Cut(word, "="); {
	case key == "sha256" && e.Kind == Token && e.Hash == Hash{}:
		hash, err := hex.DecodeString(value)
		if err != nil || len(hash) != len(e.Hash) {
			return errors.New("sha256 must be the hash of the token in 64 hexadecimal digits, not the token itself")
		}
		if e.Hash = Hash(hash); e.Hash == HashOf("") {
			return errors.New("sha256 is the hash of an empty token")
		}
	case key == "expires" && e.Kind != Anonymous && e.Expires.IsZero():
		var err error
		if e.Expires, err = time.Parse(time.RFC3339, value); err != nil || e.Expires.IsZero() {
			return errors.New("expires must be a time with a zone, such as 2030-01-31T09:00:00Z")
		}
	case key == "sha256" || key == "expires":
		return fmt.Errorf("%s is given twice, or does not apply to this kind of entry", key)
	default:
		g, err := ParseGrant(word)
		e.Grants = append(e.Grants, g)
		return err
	}
	return nil
}

// splitWords splits a line at white space. A word may be in double quotes, and a # at the
// start of a word begins a comment.
func splitWords(line string) (words []string, err error) {
	for {
		if line = strings.TrimLeftFunc(line, unicode.IsSpace); line == "" || line[0] == '#' {
			return words, nil
		}
		word := line
		if line[0] == '"' {
			if word, err = strconv.QuotedPrefix(line); err != nil {
				return nil, errors.New("a double quote is not closed, or the quoted text has an invalid backslash escape")
			}
			line = line[len(word):]
			word, _ = strconv.Unquote(word) // QuotedPrefix has checked it
		} else {
			if end := strings.IndexFunc(line, unicode.IsSpace); end >= 0 {
				word = line[:end]
			}
			line = line[len(word):]
		}
		words = append(words, word)
	}
}

// CheckName returns an error if a token or certificate cannot have the given name.
func CheckName(kind Kind, name string) error {
	invalid := func(c rune) bool { return !unicode.IsPrint(c) || kind == Token && !nameRune(c) && c != '@' }
	switch {
	case kind != Token && kind != Certificate:
		return fmt.Errorf("the kind must be token or certificate, not %s", quote(string(kind)))
	case name != "" && utf8.ValidString(name) && utf8.RuneCountInString(name) <= maxName && !secret.ContainsToken(name) && !strings.ContainsFunc(name, invalid):
		return nil
	case kind == Certificate:
		return fmt.Errorf("the certificate's common name %s must have 1 to %d printable characters in UTF-8", quote(name), maxName)
	}
	return fmt.Errorf("the token's name %s must have 1 to %d letters, digits, dots, hyphens, underscores or @", quote(name), maxName)
}

// anonymous returns the grants that every client has.
func (l *List) anonymous() []Grant {
	if e := l.byLabel[string(Anonymous)]; e != nil {
		return e.Grants
	}
	return nil
}

// changes returns the labels of the entries that differ from those of an earlier list.
func (l *List) changes(old *List) (added, changed, removed []string) {
	for _, e := range l.Entries {
		if was := old.byLabel[e.label()]; was == nil {
			added = append(added, e.label())
		} else if was.String() != e.String() {
			changed = append(changed, e.label())
		}
	}
	for _, e := range old.Entries {
		if l.byLabel[e.label()] == nil {
			removed = append(removed, e.label())
		}
	}
	return added, changed, removed
}
