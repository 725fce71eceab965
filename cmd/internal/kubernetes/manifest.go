// Package kubernetes writes the manifest that runs a campaign on a cluster. It holds an
// indexed Job for the shards, a Job that merges their results and checks them against a
// release policy, and a ConfigMap with the user's files. The package only writes text;
// kubectl applies it.
//
// A pod that fails without a verdict is retried up to 5 times for a shard, and twice for the gate. An
// eviction or a preemption does not count. The gate's Job runs each control of the policy in the
// simulator, with at most 50 seeds. On a cluster of one node, a ReadWriteOnce claim is enough.
package kubernetes

import (
	"bytes"
	_ "embed" // for the template
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"text/template"
	"unicode"
	"unicode/utf8"

	"go.yaml.in/yaml/v4"
)

// Mount paths of the results volume and of the user's files in the pods.
const (
	VolumePath = "/campaigns"
	FilesPath  = "/files" // the working directory
)

const (
	// MaxShards is the largest number of pods of one campaign.
	MaxShards = 10_000
	// MaxName is the maximum length of Campaign.Name. It leaves room for the suffixes of a
	// pod's host name, which has at most 63 characters.
	MaxName = 50
	// MaxFiles is how many bytes a ConfigMap holds.
	MaxFiles = 1 << 20
)

// Campaign describes the objects to write.
type Campaign struct {
	Name   string // prefix of the objects' names
	Image  string // container image whose entry point is pestle
	Claim  string // PersistentVolumeClaim that all pods write to
	Dir    string // the campaign's directory in the pods, below VolumePath
	Shards int
	CPUs   int // number of CPUs that each shard requests

	// Arguments of pestle. The manifest adds --shard and --out to ShardArgs.
	ShardArgs, GateArgs []string
	Scenarios           []string // scenario arguments, appended to the commands of both Jobs

	files []file
}

// file is one entry of the ConfigMap.
type file struct {
	Key, Path, Content string
}

// ShardDir returns the directory of the pod with this completion index.
func ShardDir(dir, index string) string { return path.Join(dir, "shards", index) }

// AddFile puts a file into the ConfigMap, and returns the path by which the pods
// find it. A path below the working directory stays the same, so that the commands
// in the pods' reports also work where the manifest was made.
func (c *Campaign) AddFile(name string, content []byte) string {
	key := fmt.Sprintf("file-%d", len(c.files)+1)
	inPod := filepath.ToSlash(filepath.Clean(name))
	if !filepath.IsLocal(name) || strings.HasPrefix(inPod, "..") { // Kubernetes reserves names that begin with two dots
		inPod = path.Join(key, path.Base(inPod))
	}
	if !slices.ContainsFunc(c.files, func(f file) bool { return f.Path == inPod }) {
		c.files = append(c.files, file{Key: key, Path: inPod, Content: string(content)})
	}
	return inPod
}

var (
	label     = regexp.MustCompile(`^[a-z0-9]([-a-z0-9]*[a-z0-9])?$`)
	subdomain = regexp.MustCompile(`^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$`)
	reference = regexp.MustCompile(`^[[:alnum:]\[][[:alnum:]._:/@\[\]-]*$`)
)

// check rejects values that Kubernetes would reject, with errors that name the command's
// flags.
func (c *Campaign) check() error {
	size := 0
	for _, f := range c.files {
		size += len(f.Content)
	}
	switch {
	case !label.MatchString(c.Name) || len(c.Name) > MaxName:
		return fmt.Errorf("--name %q: use at most %d lower-case letters, digits and '-', with a letter or digit at both ends", c.Name, MaxName)
	case !reference.MatchString(c.Image):
		return fmt.Errorf("--image %q: name an image of Pestle that the cluster can pull, such as registry.example.com/pestle:1.0", c.Image)
	case !subdomain.MatchString(c.Claim) || len(c.Claim) > 253:
		return fmt.Errorf("--claim %q: name a ReadWriteMany PersistentVolumeClaim; its name has lower-case letters, digits, '-' and '.'", c.Claim)
	case size > MaxFiles:
		return fmt.Errorf("the scenarios and the policy total %d bytes, but a ConfigMap holds at most %d: run fewer scenarios in one campaign", size, MaxFiles)
	}
	for _, arg := range slices.Concat(c.ShardArgs, c.GateArgs, c.Scenarios) {
		if !utf8.ValidString(arg) {
			return fmt.Errorf("%q is not UTF-8, which Kubernetes requires of arguments and file names", arg)
		}
	}
	return nil
}

//go:embed manifest.yaml.tmpl
var source string

// strconv.Quote can quote YAML strings, because Go's escapes are a subset of YAML's.
var manifest = template.Must(template.New("manifest").Funcs(template.FuncMap{"quote": strconv.QuoteToASCII}).Parse(source))

// pod holds the template values that differ between the Job that runs the shards and the
// Job that merges and checks their results.
type pod struct {
	*Campaign
	Container string
	Args      []string // Kubernetes expands $(VARIABLE) in them
	CPU       string
	Files     []file
}

// literal keeps Kubernetes from expanding $(VARIABLE) in arguments.
func literal(args ...string) []string {
	var list []string
	for _, arg := range args {
		list = append(list, strings.ReplaceAll(arg, "$", "$$"))
	}
	return list
}

// WriteYAML writes the manifest as a stream of YAML documents.
func (c *Campaign) WriteYAML(w io.Writer) error {
	if err := c.check(); err != nil {
		return err
	}
	const index = "$(JOB_COMPLETION_INDEX)"
	scenarios := append([]string{"--"}, literal(c.Scenarios...)...)
	ofShard := []string{fmt.Sprintf("--shard=%s/%d", index, c.Shards), "--out=" + ShardDir(literal(c.Dir)[0], index)}
	data := struct {
		*Campaign
		Text, Binary []file
		Shard, Gate  pod
	}{
		Campaign: c,
		Shard:    pod{c, "shard", slices.Concat(literal(c.ShardArgs...), ofShard, scenarios), strconv.Itoa(c.CPUs), c.files},
		Gate:     pod{c, "gate", slices.Concat(literal(c.GateArgs...), scenarios), "100m", c.files},
	}
	for _, f := range c.files {
		if block, ok := textBlock(f.Content); ok {
			data.Text = append(data.Text, file{Key: f.Key, Content: block})
		} else {
			data.Binary = append(data.Binary, file{Key: f.Key, Content: base64.StdEncoding.EncodeToString([]byte(f.Content))})
		}
	}
	return manifest.Execute(w, data)
}

// textBlock indents a file as the body of a YAML literal block. It returns false
// unless the block gives back exactly the same bytes.
func textBlock(text string) (string, bool) {
	body, ended := strings.CutSuffix(text, "\n")
	odd := func(r rune) bool { return r != '\n' && (r == utf8.RuneError || !unicode.IsPrint(r)) }
	if !ended || body == "" || body != strings.TrimSpace(body) || strings.ContainsFunc(body, odd) || strings.Contains(body, " \n") {
		return "", false
	}
	var block strings.Builder
	for line := range strings.SplitSeq(body, "\n") {
		block.WriteByte('\n')
		if line != "" {
			block.WriteString("    " + line)
		}
	}
	return block.String(), true
}

// WriteJSON writes the same objects as one Kubernetes List on one line.
func (c *Campaign) WriteJSON(w io.Writer) error {
	var text bytes.Buffer
	if err := c.WriteYAML(&text); err != nil {
		return err
	}
	var items []any
	for documents := yaml.NewDecoder(&text); ; {
		var item any
		if err := documents.Decode(&item); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return fmt.Errorf("convert the manifest to JSON: %w", err)
		}
		items = append(items, item)
	}
	return json.NewEncoder(w).Encode(map[string]any{"apiVersion": "v1", "kind": "List", "items": items})
}
