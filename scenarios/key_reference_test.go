package scenarios

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pestle/internal/form"
	"pestle/internal/form/formtest"
	"pestle/systems/target"
)

// keyReader is one part of docs/reference/scenario-keys.md.
type keyReader struct {
	title, intro string
	suffix       string   // added to the title of a mapping that an earlier part has too
	paths        []string // its keys; a mapping includes its keys, unless they are listed themselves
}

// The indexes of keyReaders.
const (
	forServices = iota
	forOwnFaults
	forBrokers
	forOwnBroker
)

var keyReaders = []keyReader{
	forServices: {
		title: "Keys for services",
		intro: "These keys test a service or a Compose project with `faults: standard`. Scenarios for brokers also use `name`, `target`, `workload` and `compose`.",
		paths: strings.Fields(`name about worlds target target.kind target.version target.nodes target.image target.config target.flags
			target.running target.auth workload workload.topic workload.msg_timeout workload.send compose application standard
			faults phases phases.warm_up phases.recovery phases.drain properties`),
	},
	forOwnFaults: {
		title:  "Keys for a list of faults",
		intro:  "You need these keys only if you write your own faults, for a service or for a broker.",
		suffix: " with a list of faults",
		paths:  strings.Fields(`faults[] few groups episodes omits restore avoidable avoid unsupported claims phases.chaos phases.quiet workload.producers`),
	},
	forBrokers: {
		title:  "Keys for brokers",
		intro:  "These keys configure a broker and the clients that test it. `pestle systems capabilities` says which system supports which of them.",
		suffix: " for brokers",
		paths: strings.Fields(`baseline general mix files features application.builtin target.file target.durability target.settings
			target.draw target.existing_topic target.disk workload.delivery workload.consume workload.discovery
			workload.client workload.keys workload.payload workload.defer workload.channels workload.values workload.topics workload.topics_with phases.read_replicas`),
	},
	forOwnBroker: {
		title:  "Keys for Pestle's broker only",
		intro:  "These keys apply only with `target.kind: pestle`. They serve the development of that broker.",
		suffix: " for Pestle's broker",
		paths: strings.Fields(`network process target.program target.level target.tls target.plant target.knobs
			faults[].program faults[].after.point faults[].after.count faults[].after.process`),
	},
}

// dividedMappings lists the mappings whose keys have different readers, so that a new key must
// be listed in keyReaders.
var dividedMappings = []string{"", "target", "workload", "phases"}

// readerOf returns the index in keyReaders of the part that has a key, or -1.
func readerOf(path string) int {
	if strings.HasPrefix(path, "features.") && onlyOwnBrokerSupports(path) {
		return forOwnBroker
	}
	if i := slices.IndexFunc(keyReaders, func(r keyReader) bool { return slices.Contains(r.paths, path) }); i >= 0 {
		return i
	}
	parent, isItem := strings.CutSuffix(path, "[]")
	if !isItem {
		parent = path[:max(0, strings.LastIndexByte(path, '.'))]
	}
	if slices.Contains(dividedMappings, parent) {
		return -1
	}
	return readerOf(parent)
}

// onlyOwnBrokerSupports reports whether every other system lacks a capability that a key needs.
func onlyOwnBrokerSupports(path string) bool {
	for _, kind := range target.Kinds() {
		lacks := slices.ContainsFunc(target.Needs(path), func(c target.Capability) bool { return !slices.Contains(kind.Can, c) })
		if kind.Name != "pestle" && !lacks {
			return false
		}
	}
	return true
}

// editorPrefix returns the start of a key's description in schema.json.
func editorPrefix(path string) string {
	if readerOf(path) == forOwnBroker {
		return "Pestle's broker only. "
	}
	return ""
}

func TestStaticEveryKeyHasAReader(t *testing.T) {
	table := keys()
	for _, k := range table {
		if readerOf(k.Path) < 0 {
			t.Errorf("add %s to keyReaders", k.Path)
		}
	}
	for _, reader := range keyReaders {
		for _, path := range reader.paths {
			if _, exists := table.At(strings.TrimSuffix(path, "[]")); !exists {
				t.Errorf("keyReaders has the unknown key %s", path)
			}
		}
	}
}

// TestGeneratedKeyReference checks that docs/reference/scenario-keys.md matches the key table.
func TestGeneratedKeyReference(t *testing.T) {
	var page bytes.Buffer
	titled := map[string]bool{}
	for i, reader := range keyReaders {
		fmt.Fprintf(&page, "\n## %s\n\n%s\n", reader.title, reader.intro)
		for _, m := range formtest.Mappings(keys()) {
			own := slices.DeleteFunc(m.Keys, func(k form.Key) bool { return readerOf(k.Path) != i })
			if len(own) == 0 {
				continue
			}
			title := m.Title
			if titled[m.Title] {
				title = strings.TrimSuffix(title, ": each item") + reader.suffix
			}
			titled[m.Title] = true
			fmt.Fprintf(&page, "\n### %s\n", title)
			if m.Title == "`target.settings`" {
				page.WriteString("\nEach system has settings of its own, which [Systems](systems.md) lists. From a list of values, each seed picks one.\n")
				continue
			}
			formtest.WriteKeys(&page, own)
		}
	}
	page.WriteByte('\n')
	formtest.Same(t, *update, "../docs/reference/scenario-keys.md", func(old []byte) []byte {
		return formtest.Fill(t, old, "keys", page.Bytes())
	})
}
