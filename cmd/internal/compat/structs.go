package compat

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
)

const structKind = "json-struct "

// privateJSON lists the directories and files whose JSON is not a public format, because it
// is exchanged only between processes of one build or belongs to another system. Some exist
// only in older releases.
var privateJSON = []string{
	"antithesis", "broker/internal/adminui", "internal/adminui", "campaign/conductor", "campaign/fleet/protocol.go", "campaign/process",
	"compose/testcluster", "docs",
	"faults/agent", "faults/clock", "faults/control", "faults/disk", "cmd/internal/compat", "internal/compat", "run", "sim",
	"systems/internal/artemis", "systems/internal", "systems/internal/kafka", "systems/internal/nats", "systems/internal/nsq", "systems/internal/pestle", "systems/internal/rabbitmq",
	"workload/antithesis", "workload/client", "workload/driver",
}

// decoders lists the structs outside privateJSON that only read the broker's responses.
var decoders = []string{"nsqtool.brokerStats", "nsqtool.clusterMembers", "nsqtool.listing"}

// publicJSON is the one directory inside those of privateJSON that declares a public format.
const publicJSON = "run/evidence/"

func isPrivate(file string) bool {
	return !strings.HasPrefix(file, publicJSON) && slices.ContainsFunc(privateJSON, func(name string) bool {
		return file == name || strings.HasPrefix(file, name+"/")
	})
}

// addStructs records the JSON fields that the source code declares. Sample output alone
// would miss the fields that are omitted when empty, and those of commands too slow to run.
func (f Facts) addStructs(source string) error {
	return fs.WalkDir(os.DirFS(source), ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && (entry.Name() == "testdata" || name != "." && name[0] == '.'):
			return fs.SkipDir
		case path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go") || isPrivate(name):
			return nil
		}
		file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(source, name), nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for node := range ast.Preorder(file) {
			if spec, ok := node.(*ast.TypeSpec); ok && !slices.Contains(decoders, file.Name.Name+"."+spec.Name.Name) {
				f.addTags(structKind+path.Dir(name)+"."+spec.Name.Name, spec.Type)
			}
		}
		return nil
	})
}

func (f Facts) addTags(key string, typ ast.Expr) {
	for node := range ast.Preorder(typ) {
		if field, ok := node.(*ast.Field); ok && field.Tag != nil {
			tag := reflect.StructTag(strings.Trim(field.Tag.Value, "`")).Get("json")
			if name, _, _ := strings.Cut(tag, ","); name != "" && name != "-" {
				f[key+" "+name] = present
			}
		}
	}
}

// structs returns the JSON fields of each struct.
func (f Facts) structs() map[string][]string {
	fields := map[string][]string{}
	for key := range f {
		if rest, ok := strings.CutPrefix(key, structKind); ok {
			name, field, _ := strings.Cut(rest, " ")
			fields[name] = append(fields[name], field)
		}
	}
	return fields
}

// followRenames handles Go structs that were renamed or moved since a release. It matches
// each to a struct in f that has all its fields. A rename is compatible because JSON does
// not contain the Go name.
func (f Facts) followRenames(release Facts) {
	now := f.structs()
	for name, fields := range release.structs() {
		if now[name] != nil {
			continue
		}
		for _, candidate := range now {
			if !slices.ContainsFunc(fields, func(field string) bool { return !slices.Contains(candidate, field) }) {
				for _, field := range fields {
					f[structKind+name+" "+field] = present
				}
			}
		}
	}
}
