//det:ring0

package scenarios

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"pestle/checker"
	"pestle/internal/form"
	"pestle/systems/target"
)

// This file validates the description of a system. The same rules apply to a system file and
// to a stored plan, which may have been edited.

// nodePlaceholders lists the placeholders whose values differ between nodes.
func nodePlaceholders() []string {
	return []string{"name", "number", "host", "port", "address", "http", "http_port", "peer", "peer_port", "data", "files"}
}

// commonPlaceholders lists the placeholders that the client's command can use too.
func commonPlaceholders() []string { return []string{"here", "nodes"} }

// allPlaceholders lists the placeholders of a node's commands and files, without the settings.
func allPlaceholders() []string {
	return slices.Concat(nodePlaceholders(), []string{"peers", "pestle"}, commonPlaceholders())
}

// settingNameRefusal returns why a setting cannot have the given name, or "".
func settingNameRefusal(name string) string {
	switch {
	case !form.ValidSlug(strings.ReplaceAll(name, "_", "-")):
		return "must be 1 to 64 characters from a-z, 0-9, _ and -, beginning with a letter"
	case slices.Contains(allPlaceholders(), name):
		return "is taken by the placeholder {" + name + "}; choose another name"
	}
	return ""
}

// choiceRefusal returns why a setting cannot have the given value, or "".
func choiceRefusal(choice string) string {
	if choice == "" || len(choice) > form.MaxFlag || strings.ContainsFunc(choice, form.IsControl) {
		return fmt.Sprintf("has the value %.64q; a value has 1 to %d bytes and no control characters", choice, form.MaxFlag)
	}
	return ""
}

// systemContradiction returns the first invalid key of a description and the reason, or two
// empty strings.
func systemContradiction(d *target.Description) (key, why string) {
	c := systemChecker{Description: d}
	c.require(form.ValidSlug(d.Name), "name", "must be 1 to 64 characters from a-z, 0-9 and -")
	c.require(d.StartWithin >= minStartWithin && d.StartWithin <= maxStartWithin, "start_within", "is out of range")
	c.require(d.StopSignal == "" || slices.Contains(form.StopSignals(), d.StopSignal), "stop_signal", "must be one of %s", strings.Join(form.StopSignals(), ", "))
	c.require(len(d.User) <= maxUserName && strings.Trim(d.User, userLetters) == "", "user", "must be a user name such as postgres, or numbers such as 1000:1000")
	c.require(d.Dir != "", "dir", "is missing")
	c.require(len(d.Nodes) > 0 && slices.IsSorted(d.Nodes) && d.Nodes[0] >= 1 && slices.Max(d.Nodes) <= maxSystemNodes, "nodes", "must list sizes from 1 to %d in ascending order", maxSystemNodes)
	c.require(max(len(d.Settings), len(d.Env), len(d.Files)) <= maxSystemEntries, "name", "belongs to a system with more than %d settings, variables or files", maxSystemEntries)
	if c.key != "" {
		return c.key, c.why
	}
	c.checkSettings()
	c.checkTemplates()
	c.checkPromises()
	c.checkPhrases("log.ignore", d.Log.Ignore)
	c.checkPhrases("log.serious", d.Log.Serious)
	c.checkPhrases("log.expected", d.Log.Expected)
	c.checkPhrases("log.error", d.Log.Error)
	return c.key, c.why
}

// The characters and the greatest length of the key user.
const (
	userLetters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-$@:"
	maxUserName = 64
)

// systemChecker keeps the first contradiction in a description.
type systemChecker struct {
	*target.Description
	key, why string
}

func (c *systemChecker) require(ok bool, key, format string, args ...any) {
	if !ok && c.key == "" {
		c.key, c.why = key, fmt.Sprintf(format, args...)
	}
}

func (c *systemChecker) checkPhrases(path string, phrases []string) {
	c.require(len(phrases) <= maxSystemEntries, path, "has %d phrases; at most %d are allowed", len(phrases), maxSystemEntries)
	for _, phrase := range phrases {
		c.require(choiceRefusal(phrase) == "", path, "%s", choiceRefusal(phrase))
	}
}

func (c *systemChecker) checkSettings() {
	for _, s := range c.Settings {
		c.require(settingNameRefusal(s.Name) == "", "settings", "has the name %.64q, which %s", s.Name, settingNameRefusal(s.Name))
		path := "settings." + s.Name + ".choices"
		c.require(len(s.Choices) >= 1 && len(s.Choices) <= maxSystemEntries, path, "has %d values; allowed: 1..%d", len(s.Choices), maxSystemEntries)
		c.require(len(s.Arguments) == 0 || len(s.Arguments) == len(s.Choices), path, "needs one list of arguments for each value")
		for i := 0; i < len(s.Choices) && c.key == ""; i++ {
			c.require(choiceRefusal(s.Choices[i]) == "", path, "%s", choiceRefusal(s.Choices[i]))
			c.require(!slices.Contains(s.Choices[:i], s.Choices[i]), path, "lists %q twice", s.Choices[i])
		}
	}
}

// placeholderScope says which placeholders a template may use. The placeholders in lists
// stand for several arguments, so each must be a whole argument of a command.
type placeholderScope struct {
	texts, lists []string
	outside      string // why the other placeholders are not available
}

func (c *systemChecker) checkTemplates() {
	if c.key != "" {
		return
	}
	var texts, lists []string
	for _, s := range c.Settings {
		if len(s.Arguments) == 0 {
			texts = append(texts, s.Name)
		} else {
			lists = append(lists, s.Name)
		}
	}
	peer := placeholderScope{texts: slices.Concat(nodePlaceholders(), commonPlaceholders(), texts), outside: "is not available in the text for one peer"}
	c.require(len(c.Peers.Each) > 0, "peers.each", "is empty; write the text for one node, such as \"{peer}\"")
	c.checkWords("peers.each", c.Peers.Each, peer)
	c.require(len(c.Peers.Separator) <= form.MaxFlag && !strings.Contains(c.Peers.Separator, "\x00"), "peers.separator", "must have at most %d bytes, and no NUL character", form.MaxFlag)

	node := placeholderScope{texts: slices.Concat(peer.texts, []string{"pestle"}), outside: "is not available in the arguments of a setting"}
	if len(c.Peers.Each) > 1 {
		node.lists = []string{"peers"}
	} else {
		node.texts = append(node.texts, "peers")
	}
	for _, s := range c.Settings {
		for i, arguments := range s.Arguments {
			c.checkWords("settings."+s.Name+".choices."+s.Choices[i], arguments, node)
		}
	}
	node.lists = append(node.lists, lists...)
	c.checkCommand("start", c.Start, node)
	if c.Prepare != nil {
		c.checkCommand("prepare", c.Prepare, node)
	}
	c.checkCommand("client", c.Client, placeholderScope{texts: slices.Concat(commonPlaceholders(), texts),
		outside: "belongs to a node, and one client serves all nodes; the client gets the addresses and the settings in the hello request"})
	for _, name := range slices.Sorted(maps.Keys(c.Env)) {
		c.require(form.ValidTopic(name), "env", "has the name %.64q; a name has 1 to 64 letters, digits, '.', '_' and '-'", name)
		c.checkWord("env."+name, c.Env[name], node)
	}
	for _, name := range slices.Sorted(maps.Keys(c.Files)) {
		c.require(form.ValidTopic(name) && strings.Trim(name, ".") != "", "files", "has the name %.64q; a name has 1 to 64 letters, digits, '.', '_' and '-', and no directory", name)
		c.checkText("files."+name, c.Files[name], node)
	}
}

func (c *systemChecker) checkCommand(path string, words []string, scope placeholderScope) {
	c.require(len(words) > 0 && words[0] != "", path, "must begin with a program")
	c.require(len(words) == 0 || !slices.Contains(scope.lists, target.WholePlaceholder(words[0])), path, "must begin with a program, not with a placeholder that stands for several arguments")
	c.checkWords(path, words, scope)
}

func (c *systemChecker) checkWords(path string, words []string, scope placeholderScope) {
	c.require(len(words) <= maxSystemWords, path, "has %d items; at most %d are allowed", len(words), maxSystemWords)
	for i, word := range words {
		if !slices.Contains(scope.lists, target.WholePlaceholder(word)) {
			c.checkWord(form.Join(path, strconv.Itoa(i)), word, scope)
		}
	}
}

func (c *systemChecker) checkWord(path, word string, scope placeholderScope) {
	c.require(word == "" || form.ValidWord(word), path, "must have at most %d bytes, and no NUL character", form.MaxWord)
	c.checkText(path, word, scope)
}

// checkText checks the placeholders of one template.
func (c *systemChecker) checkText(path, template string, scope placeholderScope) {
	target.ReplacePlaceholders(template, func(name string) string {
		switch {
		case c.key != "" || slices.Contains(scope.texts, name):
		case slices.Contains(scope.lists, name):
			c.require(false, path, "uses {%s}, which stands for several arguments; it must be a whole item of start or prepare", name)
		case slices.Contains(allPlaceholders(), name) || slices.ContainsFunc(c.Settings, func(s target.DescribedSetting) bool { return s.Name == name }):
			c.require(false, path, "uses {%s}, which %s", name, scope.outside)
		default:
			known := slices.Concat(scope.texts, scope.lists)
			c.require(false, path, "has the unknown placeholder {%.64s}%s declare it under settings, or write {{%.64s}} to keep the braces; allowed: %s",
				name, form.OrSemicolon(form.DidYouMean(name, known)), name, strings.Join(known, ", "))
		}
		return ""
	})
}

func (c *systemChecker) checkPromises() {
	for _, can := range c.Can {
		c.require(slices.Contains(target.Describable(), can), "can", "lists %.64q, which a system file cannot claim", can)
	}
	c.require(c.Prepare == nil || !slices.Contains(c.Can, target.Wipe), "can", "lists wipe, but prepare does not run again after a node's data is wiped; remove wipe, or let the start command prepare an empty directory")
	c.require(!slices.Contains(c.Can, target.Wipe) || slices.Max(c.Nodes) > 1, "can", "lists wipe, but a single node has no other copy of its data; remove wipe, or allow more nodes")
	c.require(slices.Contains(orders(), c.Promises.Order), "promises.order", "must be one of %s", strings.Join(orders(), ", "))
	var properties []string
	for _, e := range checker.Catalog() {
		properties = append(properties, e.Slug)
	}
	properties = append(properties, target.FragileHazards()...)
	for _, name := range slices.Sorted(maps.Keys(c.Promises.Not)) {
		path, reason := "promises.not."+name, c.Promises.Not[name]
		c.require(slices.Contains(properties, name), path, "is not a property%s allowed: %s", form.OrSemicolon(form.DidYouMean(name, properties)), strings.Join(properties, ", "))
		c.require(reason != "" && len(reason) <= form.MaxFlag && !strings.ContainsFunc(reason, form.IsControl), path, "needs a reason for the report, on one line of at most %d bytes", form.MaxFlag)
	}
	c.require(!c.Promises.Punctual || c.Promises.Not[checker.Punctual] == "", "promises.punctual", "is true, but promises.not lists punctual; remove one of them")
}

// validDescription returns an error if the target of a plan has an invalid description.
func validDescription(t Target) error {
	if t.Description == nil {
		return nil
	}
	if key, why := systemContradiction(t.Description); key != "" {
		return fmt.Errorf("description: %s %s", key, why)
	}
	if want := target.FilePrefix + t.Description.Name; t.Kind != want {
		return fmt.Errorf("kind is %q; with this description it must be %q", t.Kind, want)
	}
	return nil
}
