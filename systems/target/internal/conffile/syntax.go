package conffile

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
)

// This file refuses what only resembles a broker's configuration file.

const kubernetesRecipe = `"Kubernetes" in docs/guides/brokers.md shows how to get that file out of a pod, and how to test a staging cluster`

// refuseOtherFormat returns an error that says what a file is, if it describes a deployment.
func refuseOtherFormat(path, text string) error {
	const nestedYAML = `(?m)^[\w.-]+:[ \t]*(#.*)?\n(\s*#.*\n)*\s*?([ \t]+[\w./-]+:\s|[ \t]*- )`
	const blockOfText = `(?m)^[\w.-]+:[ \t]*(\|[-+]?|>[-+])[ \t]*(#.*)?$` // it may hold a broker's whole file
	hasSigns := func(f format) bool { return f.signsIn(text) > 0 }
	isNamedYAML := matches(`(?i)\.ya?ml$`, path)
	isNamedValues := isNamedYAML && matches(`(?i)values`, filepath.Base(path))
	switch {
	case matches(`(?m)^[ \t{-]*"?apiVersion"?:`, text) && matches(`\bkind"?:`, text):
		return fmt.Errorf("%s is a Kubernetes resource, and not a broker's configuration file; %s", path, kubernetesRecipe)
	case matches(`(?m)^services:`, text):
		return fmt.Errorf("%s is a Compose file; run pestle init --compose %[1]s", path)
	case matches(nestedYAML, text), matches(blockOfText, text), isNamedValues, isNamedYAML && !slices.ContainsFunc(formats(), hasSigns):
		return fmt.Errorf("%s is YAML, such as Helm values, and not a broker's configuration file; %s", path, kubernetesRecipe)
	}
	return nil
}

// checkSyntax returns an error if the broker would not read a line, or would know none of the settings.
func (c *copier) checkSyntax() error {
	line := regexp.MustCompile(c.line)
	for _, s := range c.settings {
		if !line.MatchString(s.file.text[s.from:s.to]) {
			return fmt.Errorf("%s: the line is not in the syntax of %s; if the file is a template, name the one that the broker gets", s.where(), c.kind)
		}
	}
	main := c.files[0]
	if c.usual != "" && len(c.settings) > 0 && c.last(c.usual) == nil && c.signsIn(main.text) == 0 {
		return fmt.Errorf("%s has no setting of %s, so it seems to belong to another program", main.path, c.kind)
	}
	return nil
}
