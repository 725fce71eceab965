package target

import (
	"fmt"
	"path/filepath"
	"strings"

	"pestle/systems/target/internal/conffile"
)

// This file reads the file of target.config, and gives its texts to the brokers.

// DefinitionsName is the name of the file of a Config that has RabbitMQ's definitions, as a JSON object
// without users.
const DefinitionsName = conffile.DefinitionsName

// JavaProperties returns the last value of each key in the text of a Java properties file.
func JavaProperties(text string) map[string]string { return conffile.Properties(text) }

// ReadConfig reads a broker's configuration file and those that it includes. If kind is "", the name and
// the content of the file decide it.
func ReadConfig(kind, path string) (ConfigFile, error) {
	absolute, err := filepath.Abs(path)
	if err != nil {
		return ConfigFile{}, fmt.Errorf("find %s: %w", path, err)
	}
	if kind == "" {
		if kind, err = conffile.Recognize(path); err != nil {
			return ConfigFile{}, err
		}
	}
	copied, err := conffile.Read(kind, path)
	if err != nil {
		return ConfigFile{}, err
	}
	config := Config{Path: absolute, Files: copied.Files, Included: copied.Included, Notes: copied.Notes, Unseen: copied.Unseen}
	for _, o := range copied.Overridden {
		config.Overridden = append(config.Overridden, Override(o))
	}
	return ConfigFile{config, kind, copied.Nodes, copied.WhyNodes}, nil
}

// Texts returns the text with which a node's own file starts, and by their paths the further files that
// it needs in dir. The node's file must be in dir too. c may be nil, and then has no text.
func (c *Config) Texts(dir string) (main string, others map[string]string) {
	others = map[string]string{}
	if c == nil {
		return "", others
	}
	for name, text := range c.Files {
		text = strings.ReplaceAll(text, conffile.DirMark, dir)
		if name == c.Name() {
			main = text + "\n" // the empty line ends a last line that continues
		} else {
			others[dir+"/"+name] = text
		}
	}
	return main, others
}
