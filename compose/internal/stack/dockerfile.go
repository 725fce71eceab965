package stack

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"pestle/internal/form"
)

// stage is what a stage of a Dockerfile adds to its base image, as far as reading it can tell.
type stage struct {
	Image
	base, dir string
	env       map[string]string
	copies    []Mount
}

var (
	instruction  = regexp.MustCompile(`(?m)^[ \t]*([A-Za-z]+)[ \t]+((?:--\S+[ \t]+)*)(\S.*)`)
	continuation = regexp.MustCompile(`\\[ \t\r]*\n(\s*#.*\n)*`)
	assignment   = regexp.MustCompile(`([\w.-]+)=(?:"((?:\\.|[^"\\])*)"|'([^']*)'|(\S*))`)
)

// lastStage reads the stage of a service's Dockerfile that becomes its image.
func (s *Service) lastStage() stage {
	dir := fmt.Sprint(s.Build["context"])
	text, inline := s.Build["dockerfile_inline"].(string)
	if !inline {
		content, _ := form.ReadBounded(absolute(dir, fmt.Sprint(cmp.Or(s.Build["dockerfile"], "Dockerfile"))), largestConfig) // the build reports the error
		text = string(content)
	}
	given, _ := s.Build["args"].(object)
	now, name, earlier, arguments := stage{env: map[string]string{}}, "", map[string]stage{}, map[string]string{}
	for _, m := range instruction.FindAllStringSubmatch(continuation.ReplaceAllString(text, " "), -1) {
		rest := os.Expand(m[3], func(reference string) string {
			variable, fallback, _ := strings.Cut(reference, ":-")
			value, _ := given[variable].(string)
			return cmp.Or(now.env[variable], value, arguments[variable], fallback)
		})
		switch verb, words := strings.ToUpper(m[1]), strings.Fields(rest); {
		case len(words) == 0 || len(rest) > largestConfig:
		case verb == "FROM" && name != "" && name == s.Build["target"]:
			return now
		case verb == "FROM":
			earlier[name] = now
			now, name = earlier[words[0]], words[len(words)-1]
			now.base, now.env = cmp.Or(now.base, words[0]), maps.Collect(maps.All(now.env))
		case verb == "ARG":
			assign(arguments, rest)
		case verb == "ENV" && !strings.Contains(words[0], "="):
			now.env[words[0]] = strings.Trim(strings.Join(words[1:], " "), `"`)
		case verb == "ENV":
			assign(now.env, rest)
		case verb == "CMD":
			now.Command = commandIn(m[3])
		case verb == "ENTRYPOINT":
			now.Entrypoint = commandIn(m[3])
		case verb == "EXPOSE":
			now.Ports = slices.Concat(now.Ports, words)
		case verb == "WORKDIR":
			now.dir = now.locate(words[0])
		case (verb == "COPY" || verb == "ADD") && !strings.Contains(m[2], "--from"):
			now.addCopies(dir, words[:len(words)-1], words[len(words)-1])
		}
	}
	return now
}

func (s *stage) locate(name string) string { return absolute(cmp.Or(s.dir, "/"), name) }

func (s *stage) addCopies(context string, sources []string, to string) {
	for _, source := range sources {
		m := Mount{Type: bindMount, Source: filepath.Join(context, source), Target: s.locate(to)}
		toDirectory := strings.HasSuffix(to, "/") || to == "." || path.Ext(to) == "" && path.Ext(source) != ""
		if m.isFile() && toDirectory {
			m.Target = path.Join(m.Target, path.Base(source))
		}
		s.copies = append(slices.Clip(s.copies), m)
	}
}

func assign(to map[string]string, pairs string) {
	for _, m := range assignment.FindAllStringSubmatch(pairs, -1) {
		to[m[1]] = strings.ReplaceAll(m[2], `\"`, `"`) + m[3] + m[4]
	}
}

func commandIn(text string) (words []string) {
	if json.Unmarshal([]byte(text), &words) != nil {
		return []string{"/bin/sh", "-c", text}
	}
	return words
}
