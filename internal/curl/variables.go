package curl

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// This file keeps the environment's variables in a request until it is made, so that no secret is stored.

var variable = regexp.MustCompile(`\$\{[^}]*\}`)

// Variables returns the names of the variables that a shell would expand in a command, sorted. An
// invalid command has none.
func Variables(command string) (names []string) {
	file, err := syntax.NewParser().Parse(strings.NewReader(command), "")
	if err != nil {
		return nil
	}
	syntax.Walk(file, func(node syntax.Node) bool {
		if p, isVariable := node.(*syntax.ParamExp); isVariable && p.Param != nil {
			names = append(names, p.Param.Value)
		}
		return true
	})
	slices.Sort(names)
	return slices.Compact(names)
}

// usedIn returns those of some variables that a text has.
func usedIn(text string, names []string) (used []string) {
	for _, name := range names {
		if strings.Contains(text, "${"+name+"}") {
			used = append(used, name)
		}
	}
	return used
}

// expandVariables replaces each ${NAME} that isVariable selects with its value.
func expandVariables(text string, isVariable func(name string) bool) (expanded string, err error) {
	expanded = variable.ReplaceAllStringFunc(text, func(use string) string {
		name := strings.Trim(use, "${}")
		if !isVariable(name) {
			return use
		}
		value := os.Getenv(name)
		if value == "" {
			err = fmt.Errorf("has the variable %s, which is not set; set it", use)
		}
		return value
	})
	return expanded, err
}

// quoteAroundVariables is like Quote, but a shell would expand the request's variables in the result.
func (r Request) quoteAroundVariables(text string) string {
	word := Quote(text)
	for _, name := range r.Variables {
		word = strings.ReplaceAll(word, "${"+name+"}", `'"${`+name+`}"'`)
	}
	return word
}
