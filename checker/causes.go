package checker

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"

	"pestle/internal/filepoint"
	"pestle/services/check"
)

// Cause is one way in which a property can be violated. Only Text may change
// from one release to the next.
type Cause struct {
	Property    string   // Slug of the violated property.
	Code        string   // stable name of the cause
	Fingerprint string   // Eight hex digits that identify the finding in policies and trend reports.
	Aliases     []string // Fingerprints that earlier releases gave to the same cause.
	Text        string   // Short human-readable description, without IDs or numbers.
}

// After returns the cause as it is after a class of faults in an application, with a fingerprint and a
// description of its own. It returns c for the class "".
func (c Cause) After(class string) Cause {
	if class == "" {
		return c
	}
	c.Fingerprint = HashCause(c.Property, c.Code+"\n"+class)
	c.Aliases = nil
	noun := check.ClassNoun(class)
	if filepoint.IsClass(class) {
		noun = filepoint.ClassNoun(class)
	}
	c.Text += ", after " + noun
	return c
}

// Covers reports whether a fingerprint in a policy names a finding with a current fingerprint. That of a
// cause without a class names the cause in every class, and the causes that were split off from it.
func Covers(named, fingerprint string) bool {
	if listed, ok := listedCauses[named]; ok {
		return slices.Contains(listed.covers, fingerprint)
	}
	return named == fingerprint
}

// listedCause is a cause, with the current fingerprints that it names in a policy.
type listedCause struct {
	Cause
	covers []string
}

// listedCauses has every cause under its fingerprint and its aliases, and after each class of faults.
//
//det:table it is built once from the catalog of causes, and only read
var listedCauses = indexCauses()

func indexCauses() map[string]listedCause {
	index := map[string]listedCause{}
	for _, c := range Causes() {
		listed := listedCause{Cause: c, covers: []string{c.Fingerprint}}
		for _, after := range c.inEachClass() {
			index[after.Fingerprint] = listedCause{Cause: after, covers: []string{after.Fingerprint}}
			listed.covers = append(listed.covers, after.Fingerprint)
		}
		for _, part := range c.splitOff() {
			listed.covers = append(listed.covers, part.Fingerprint)
		}
		for _, name := range append([]string{c.Fingerprint}, c.Aliases...) {
			index[name] = listed
		}
	}
	return index
}

// splitOff returns the causes whose violations had the cause c in earlier releases.
func (c Cause) splitOff() []Cause {
	if c.Code != causeAckedMessageLost {
		return nil
	}
	return []Cause{IdentifyCause(NoDataLoss, CauseDuplicateAckLost, "")}
}

// inEachClass returns the cause after each class of faults, if its violations can have one.
func (c Cause) inEachClass() (list []Cause) {
	for _, class := range check.ClassesOf(c.Property) {
		list = append(list, c.After(class))
	}
	return list
}

// Causes returns every cause that the checker and the simulator report, in the order of the
// catalog. The code of a broken invariant is the invariant's name.
func Causes() (list []Cause) {
	for _, p := range new(Checker).properties() {
		list = append(list, p.causes...)
	}
	return list
}

// HashCause returns the first 8 hex digits of the SHA-256 of a property's slug,
// a newline and a name. Use IdentifyCause to get a violation's fingerprint.
func HashCause(property, name string) string {
	sum := sha256.Sum256([]byte(property + "\n" + name))
	return hex.EncodeToString(sum[:4])
}

// IdentifyCause returns the cause of a violation. It looks the cause up by code, or by
// description for older files that have no codes.
//
// A cause that Causes does not list gets a fingerprint derived from its code, or from its
// description if it has no code.
func IdentifyCause(property, code, sentence string) Cause {
	return identifyIn(Causes(), property, code, sentence)
}

func identifyIn(causes []Cause, property, code, sentence string) Cause {
	if code == "" && property == Invariants {
		code = sentence // older files have no code, and hold the invariant's name as the description
	}
	hash := HashCause(property, cmp.Or(code, sentence))
	for _, c := range causes {
		if c.Property == property && (c.Code == code || code == "" && (c.Text == sentence || c.hasFingerprint(hash))) {
			return c
		}
	}
	return Cause{Property: property, Code: code, Fingerprint: hash, Text: cmp.Or(sentence, code)}
}

// CauseByFingerprint returns the listed cause that has this fingerprint, or had
// it in an earlier release. The cause may be one after a class of faults.
func CauseByFingerprint(fingerprint string) (Cause, bool) {
	listed, ok := listedCauses[fingerprint]
	return listed.Cause, ok
}

// CurrentFingerprint translates the fingerprint that an earlier release gave a cause into
// the cause's current fingerprint. It returns any other fingerprint unchanged.
func CurrentFingerprint(fingerprint string) string {
	if c, ok := CauseByFingerprint(fingerprint); ok {
		return c.Fingerprint
	}
	return fingerprint
}

func (c Cause) hasFingerprint(fingerprint string) bool {
	return c.Fingerprint == fingerprint || slices.Contains(c.Aliases, fingerprint)
}

// describe returns the description of the cause with the given code. The cause must be one
// that the checker itself detects.
func describe(code string) string {
	for _, c := range Causes() {
		if c.Code == code {
			return c.Text
		}
	}
	return code
}
