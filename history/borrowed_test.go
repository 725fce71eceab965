package history

import (
	"go/ast"
	"go/types"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/go/packages"

	"pestle/internal/testsize"
)

// borrowedFields are the fields of Event to which notes give other meanings.
var borrowedFields = []string{"Size", "Defer", "Held"}

// plainUses lists the functions that use those fields for what their names say: the size of a
// message, the delay of a send or a requeue, and the number of messages that a consumer holds.
var plainUses = map[string]string{
	"campaign configInference.observeReading":              "Defer",
	"checker Checker.attempt":                              "Size",
	"checker Checker.newMessage":                           "Defer Size",
	"checker Checker.recordResponse":                       "Defer",
	"checker attemptsTruthful.consumed":                    "Held",
	"checker flowControl.consumed":                         "Held",
	"checker keptMessages.attempted":                       "Size",
	"checker message.sameContent":                          "Size",
	"checker noDataCorruption.consumed":                    "Size",
	"checker punctual.consumed":                            "Size",
	"checker retryable":                                    "Defer Size",
	"checker run.joinBatch":                                "Defer",
	"history/failover Watch.send":                          "Defer",
	"reports/figures channels.answered":                    "Defer",
	"reports/figures channels.sent":                        "Defer",
	"reports messageMoment":                                "Size",
	"reports/internal/suspects delivery.answer":            "Defer",
	"reports/internal/suspects messages.add":               "Defer",
	"run Machine.Observe":                                  "Defer",
	"run/internal/brokers/messages Ledger.observeDelivery": "Defer",
	"run/internal/brokers/messages Ledger.sent":            "Defer Size",
	"run/internal/sweep clients.receive":                   "Size",
	"run/internal/sweep clients.send":                      "Size",
	"sim client.keepEvent":                                 "Defer",
	"sim waitCheck.subscribeToWorkload":                    "Defer",
	"workload Consumer.deliver":                            "Held Size",
	"workload Consumer.requeue":                            "Defer",
	"workload MissingFromProducer":                         "Size",
	"workload Producer.send":                               "Defer Size",
}

// noteCodecs are the files of this package that convert typed notes or whole lines. Package
// internal/runnote needs no entry, because it uses a copy of Event.
var noteCodecs = []string{"application_notes.go", "episodes.go", "line.go", "parser.go"}

func TestStaticOnlyTypedNotesBorrowFields(t *testing.T) {
	testsize.Large(t)
	used := map[string][]string{}
	for _, p := range loadUsersOfEvents(t) {
		for _, file := range p.Syntax {
			isCodec := p.PkgPath == "pestle/history" && slices.Contains(noteCodecs, filepath.Base(p.Fset.File(file.Pos()).Name()))
			if isCodec {
				continue
			}
			for _, declaration := range file.Decls {
				name := strings.TrimPrefix(p.PkgPath, "pestle/") + " " + nameOf(declaration)
				for node := range ast.Preorder(declaration) {
					if field := borrowedField(p.TypesInfo, node); field != "" {
						used[name] = append(used[name], field)
					}
					if isNoteWithBorrowedField(p.TypesInfo, node) {
						t.Errorf("%s builds a note by hand; give the note a type in internal/runnote", name)
					}
				}
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(used)) {
		slices.Sort(used[name])
		if fields := strings.Join(slices.Compact(used[name]), " "); fields != plainUses[name] {
			t.Errorf("%s uses %s of a history.Event; use internal/runnote for a note, or else correct plainUses", name, fields)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(plainUses)) {
		if used[name] == nil {
			t.Errorf("%s uses none of the fields; remove it from plainUses", name)
		}
	}
}

// loadUsersOfEvents returns the product's packages that can reach an Event, with their types.
func loadUsersOfEvents(t *testing.T) []*packages.Package {
	t.Helper()
	load := func(mode packages.LoadMode, patterns ...string) []*packages.Package {
		list, err := packages.Load(&packages.Config{Mode: packages.NeedName | packages.NeedImports | mode}, patterns...)
		if err != nil {
			t.Fatal(err)
		}
		if packages.PrintErrors(list) > 0 {
			t.Fatal("the module does not compile")
		}
		return list
	}
	reaches := map[string]bool{}
	for p := range packages.Postorder(load(packages.NeedDeps, "pestle/...")) {
		importsUser := slices.ContainsFunc(slices.Collect(maps.Keys(p.Imports)), func(path string) bool { return reaches[path] })
		if importsUser || p.PkgPath == "pestle/history" {
			reaches[p.PkgPath] = true
		}
	}
	return load(packages.NeedSyntax|packages.NeedTypes|packages.NeedTypesInfo, slices.Sorted(maps.Keys(reaches))...)
}

// nameOf returns a name such as "Checker.attempt".
func nameOf(declaration ast.Decl) string {
	f, isFunction := declaration.(*ast.FuncDecl)
	switch {
	case !isFunction:
		return "(a declaration outside functions)"
	case f.Recv == nil:
		return f.Name.Name
	}
	return strings.TrimPrefix(types.ExprString(f.Recv.List[0].Type), "*") + "." + f.Name.Name
}

// borrowedField returns the name of the borrowed field that a node refers to, or "".
func borrowedField(info *types.Info, node ast.Node) string {
	name, isName := node.(*ast.Ident)
	if !isName || !slices.Contains(borrowedFields, name.Name) || !isEventField(info.Uses[name]) {
		return ""
	}
	return name.Name
}

func isEventField(object types.Object) bool {
	if object == nil || object.Pkg() == nil || object.Pkg().Path() != "pestle/history" {
		return false
	}
	field, _, _ := types.LookupFieldOrMethod(object.Pkg().Scope().Lookup("Event").Type(), false, object.Pkg(), object.Name())
	return field == object
}

// isNoteWithBorrowedField reports whether a node is a literal of an Event with What and a borrowed field.
func isNoteWithBorrowedField(info *types.Info, node ast.Node) bool {
	literal, isLiteral := node.(*ast.CompositeLit)
	if !isLiteral {
		return false
	}
	var hasWhat, borrows bool
	for _, element := range literal.Elts {
		if pair, isPair := element.(*ast.KeyValueExpr); isPair {
			hasWhat = hasWhat || types.ExprString(pair.Key) == "What"
			borrows = borrows || borrowedField(info, pair.Key) != ""
		}
	}
	return hasWhat && borrows
}
