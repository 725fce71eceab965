// Package conffile copies a broker's configuration file, with its includes, so that the copy works on
// any machine. It finds where each setting starts and ends, and leaves out the comments and the settings
// that tie the file to its machine, peers and users. It interprets no other setting: the broker parses
// the copy, in which every setting has kept its line. It never writes a file or contacts a host.
//
//	kind, err := conffile.Recognize("redis.conf")
//	copied, err := conffile.Read(kind, "redis.conf")
//	fmt.Print(copied.Files["redis.conf"], copied.Overridden)
//
// The rules here are not what keeps a test from the owner's hosts and paths. A container or a pair of
// namespaces does that.
//
// # What a test of a file leaves out
//
//   - RabbitMQ's advanced.config and enabled_plugins are not read, and only one virtual host of
//     load_definitions is. The tick of its quorum queues is shortened.
//   - Each Kafka broker is also a KRaft controller. If the user's are separate, their file decides
//     min.insync.replicas, default.replication.factor and unclean.leader.election.enable. A
//     broker's file that sets one of those gives the gap topics-unseen.
//   - Three nodes of Redis get Pestle's sentinel. NATS loses its accounts with their limits, and
//     its encryption key. In an image, its file sees none of the user's environment variables.
package conffile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"pestle/internal/textfile"
)

const (
	// DirMark stands in a copy for the directory in which a broker finds the other files.
	DirMark = "@CONFIG@"

	maxFile  = 4 << 20 // bytes of one file
	maxCopy  = 2 << 20 // bytes of all copies, which every plan holds
	maxFiles = 64
)

// The reasons for which a setting is left out.
const (
	addresses = "addresses"
	paths     = "paths"
	peers     = "peers"
	logins    = "logins and certificates"
	machine   = "the machine"
)

// Copy is a configuration file without what ties it to a machine.
type Copy struct {
	Files      map[string]string // by name; the main file has the last part of its path
	Included   map[string]string // by its name, the path of each further file from the directory of the main one
	Overridden []Override
	Notes      []string // sentences about what else differs from the owner's setup
	Unseen     string   // a clause about what another file decides of the owner's topics, or ""

	Nodes    int    // 1, or 3 if the file belongs to a cluster
	WhyNodes string // a clause that gives the evidence
}

// Override is a setting that a copy lacks.
type Override struct{ Key, Why string }

// entry is a setting or a comment. The entry of a block comes before those in it.
type entry struct {
	key      string // with the keys of the blocks around it; "" for a comment
	value    string
	from, to int // its bytes in the text
}

// rule says why the settings whose keys match a regular expression are left out.
type rule struct{ why, keys string }

// format describes the configuration files of one system.
type format struct {
	kind  string
	names string // a regular expression for the usual names of files
	signs string // a regular expression for lines that only this system's files have
	rules []rule

	line  string // a regular expression for the text of any setting; "" if scan decides
	usual string // a regular expression for keys of which a file without signs has one; "" if line is proof enough

	// scan splits a text that stands in the block with a prefix, such as "jetstream.".
	scan func(text, prefix string) ([]entry, error)
	// include returns the line that includes a copied file. It is nil if the format has no includes.
	include func(name string) string
	// finish refuses what cannot be tested, completes the copy, and counts the nodes.
	finish func(*copier) error
}

func formats() []format { return []format{kafka(), nats(), rabbitMQ(), redis()} }

// Recognize returns the system to which a file belongs. Its content counts for more than its name.
func Recognize(path string) (kind string, err error) {
	text, err := readText(path)
	if err != nil {
		return "", err
	}
	if err := refuseOtherFormat(path, text); err != nil {
		return "", err
	}
	best := 0
	for _, f := range formats() {
		score := 2 * f.signsIn(text)
		if matches(f.names, strings.ToLower(filepath.Base(path))) {
			score++
		}
		if score > best {
			kind, best = f.kind, score
		}
	}
	if kind == "" {
		return "", fmt.Errorf("neither the name nor the content of %s shows whose file it is; if it is a broker's, name it redis.conf, server.properties, nats-server.conf or rabbitmq.conf", path)
	}
	return kind, nil
}

func (f format) signsIn(text string) int {
	return len(regexp.MustCompile(`(?im)^[ \t]*(`+f.signs+`)`).FindAllStringIndex(text, -1))
}

// Read copies the file of a system, and those that it includes. An error names the file and, if it can,
// the line. It quotes no value but a path.
func Read(kind, path string) (Copy, error) {
	i := slices.IndexFunc(formats(), func(f format) bool { return f.kind == kind })
	if i < 0 {
		return Copy{}, fmt.Errorf("the configuration files of %s are not supported", kind)
	}
	c := &copier{format: formats()[i]}
	main, err := c.add(path, "")
	if err != nil {
		return Copy{}, err
	}
	if other, _ := Recognize(path); other != "" && other != kind && c.signsIn(main.text) == 0 {
		return Copy{}, fmt.Errorf("%s is a file of %s, not of %s", path, other, kind)
	}
	if err := c.finish(c); err != nil {
		return Copy{}, err
	}
	if err := c.checkSyntax(); err != nil {
		return Copy{}, err
	}
	if len(c.settings) == 0 {
		c.note("The file has no setting, so the test has the broker's defaults.")
	}
	return c.result()
}

// readText returns a file as UTF-8 with LF.
func readText(path string) (string, error) {
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return "", fmt.Errorf("%s does not exist", path)
	case err != nil:
		return "", err
	case !info.Mode().IsRegular():
		return "", fmt.Errorf("%s is not a regular file", path)
	}
	data, err := textfile.Read(path, maxFile)
	if err != nil {
		return "", err
	}
	text := string(textfile.Decode(data))
	if strings.ContainsRune(text, 0) {
		return "", fmt.Errorf("%s: %s", path, textfile.NotText)
	}
	return text, nil
}

// result renders the files.
func (c *copier) result() (Copy, error) {
	c.Files, c.Included = map[string]string{}, map[string]string{}
	size := 0
	for _, f := range c.files {
		text := f.render()
		for i, line := range strings.Split(text, "\n") {
			if !utf8.ValidString(line) {
				return Copy{}, fmt.Errorf("%s:%d: the line is not UTF-8 text; save the file as UTF-8", f.path, i+1)
			}
		}
		c.Files[f.name] = text
		if f != c.files[0] && f.name != DefinitionsName { // the definitions have not kept their lines
			c.Included[f.name] = relativeTo(filepath.Dir(c.files[0].path), f.path)
		}
		size += len(text)
	}
	if size > maxCopy {
		return Copy{}, fmt.Errorf("the settings of %s and its includes have %d bytes; at most %d are allowed", c.files[0].path, size, maxCopy)
	}
	return c.Copy, nil
}

// relativeTo returns a path as seen from a directory, unless only one of the two is absolute.
func relativeTo(dir, path string) string {
	if relative, err := filepath.Rel(dir, path); err == nil {
		return relative
	}
	return path
}

func matches(pattern, text string) bool { return regexp.MustCompile(pattern).MatchString(text) }

func unquote(s string) string {
	if len(s) > 1 && (s[0] == '"' || s[0] == '\'') && s[len(s)-1] == s[0] {
		return s[1 : len(s)-1]
	}
	return s
}
