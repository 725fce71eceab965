package scenarios

import (
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"pestle/internal/secret"
)

// SealSettings returns the arguments of --set with a reference in the place of each secret. A run
// with such a setting takes the value from the variable of that name.
func SealSettings(settings []string) []string {
	sealed := slices.Clone(settings)
	named := map[string]string{} // shared, so that two secrets never get one name
	for i, setting := range settings {
		if path, value, _ := strings.Cut(setting, "="); value != "" {
			sealed[i] = path + "=" + sealSetting(path, value, named)
		}
	}
	return sealed
}

func sealSetting(path, value string, named map[string]string) string {
	parts := append([]string{""}, strings.Split(path, ".")...)
	at := secret.Place{Field: parts[len(parts)-1]}
	if parent := parts[len(parts)-2]; slices.Contains(userMaps, parent) || strings.HasPrefix(path, clientKey+".settings.") {
		at = secret.Place{Field: parent, Key: at.Field}
	}
	var finder secret.Finder
	SearchSetting(&finder, at.Key, value)
	finder.SearchEnvironment()
	// Nothing but a distinctive secret can be told from a name or a number of the scenario.
	known := finder.Known()
	if at.Key == "" && !strings.ContainsAny(value, "[{ :") {
		known = slices.DeleteFunc(known, func(k secret.Known) bool { return !secret.IsDistinctive(k.Value) })
	}
	isFreeText := at.Key != "" || slices.Contains(slices.Concat(userTexts, userLists), at.Field) || strings.ContainsAny(value, "[{")
	if !isFreeText {
		known = slices.DeleteFunc(known, func(k secret.Known) bool { return k.Unmarked }) // a name, such as that of an image, is public
	}
	isWholeSecret := slices.ContainsFunc(known, func(k secret.Known) bool { return k.Value == value })
	if at.Field == "env" && !isWholeSecret {
		at.Field = "" // Settings identify a campaign, so the rest of the variable must stay.
	}
	sealer := secret.NewSealer(known, "")
	sealer.Values = named
	return sealer.Seal(at, value)
}

// SearchSetting shows a finder a scenario, or the value of one of its keys.
func SearchSetting(finder *secret.Finder, key, source string) {
	finder.SearchLists(source)
	var root yaml.Node
	isYAML := yaml.Unmarshal([]byte(source), &root) == nil
	if !isYAML || key != "" && strings.Contains(source, " #") { // YAML takes the rest for a comment, but reports quote it
		finder.SearchVariable(key, source)
	}
	searchNode(finder, key, &root)
}

func searchNode(finder *secret.Finder, key string, node *yaml.Node) {
	if node.Kind == yaml.ScalarNode && key == "input" {
		finder.SearchData(node.Value)
	} else if node.Kind == yaml.ScalarNode {
		finder.SearchVariable(key, node.Value)
	}
	var words []string
	for i, child := range node.Content {
		switch {
		case node.Kind != yaml.MappingNode:
			words = append(words, child.Value)
			searchNode(finder, key, child)
		case i%2 == 1:
			searchNode(finder, node.Content[i-1].Value, child)
		}
	}
	finder.SearchCommand(words)
}
