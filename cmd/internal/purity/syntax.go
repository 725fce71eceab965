package purity

import (
	"go/ast"
	"go/token"
	"go/types"
)

// checkSyntax reports statements and calls whose outcome the scheduler, the
// runtime or the linker decides.
func (f *file) checkSyntax() {
	for cursor := range f.root.Preorder() {
		switch node := cursor.Node().(type) {
		case *ast.GoStmt:
			f.report(node.Pos(), "go statement in ring 0 (deterministic code): return the work for the caller to execute")
		case *ast.SelectStmt:
			f.report(node.Pos(), "select in ring 0 (deterministic code): let the caller choose, and pass the choice in as an event")
		case *ast.ChanType:
			f.report(node.Pos(), "channel in ring 0 (deterministic code): use a slice that the caller drains")
		case *ast.SendStmt:
			f.report(node.Pos(), "channel send in ring 0 (deterministic code): append to a slice that the caller drains")
		case *ast.UnaryExpr:
			if node.Op == token.ARROW {
				f.report(node.Pos(), "channel receive in ring 0 (deterministic code): have the caller pass the value in as an event")
			}
		case *ast.RangeStmt:
			f.checkRange(node)
		case *ast.FuncDecl:
			if node.Recv == nil && node.Name.Name == "init" {
				f.report(node.Pos(), "init function in ring 0 (deterministic code): it runs in an implicit order; use a constructor or a table")
			}
		case *ast.CallExpr:
			f.checkBuiltin(node)
		}
	}
}

func (f *file) checkRange(loop *ast.RangeStmt) {
	switch over := f.pass.TypesInfo.TypeOf(loop.X); {
	case ranges[*types.Chan](over):
		f.report(loop.Pos(), "range over a channel in ring 0 (deterministic code): have the caller pass the values in as events")
	case ranges[*types.Map](over) && !f.isExempt(orderFree, loop.Pos()):
		f.report(loop.Pos(), "range over a map in ring 0 (deterministic code): walk its sorted keys, or say why order cannot matter with %sorderfree", directivePrefix)
	}
}

// ranges reports whether t's underlying type is a T or, if t is a type parameter, whether
// its constraint allows a T.
func ranges[T types.Type](t types.Type) bool {
	param, ok := types.Unalias(t).(*types.TypeParam)
	if !ok {
		_, is := t.Underlying().(T)
		return is
	}
	return allows[T](param.Constraint())
}

// allows reports whether the constraint lists a type whose underlying type is a T.
func allows[T types.Type](constraint types.Type) bool {
	switch c := constraint.Underlying().(type) {
	case *types.Interface:
		for i := range c.NumEmbeddeds() {
			if allows[T](c.EmbeddedType(i)) {
				return true
			}
		}
	case *types.Union:
		for i := range c.Len() {
			if allows[T](c.Term(i).Type()) {
				return true
			}
		}
	case T:
		return true
	}
	return false
}

func (f *file) checkBuiltin(call *ast.CallExpr) {
	builtin, ok := f.callee(call).(*types.Builtin)
	if !ok {
		return
	}
	if name := builtin.Name(); name == "print" || name == "println" {
		f.report(call.Pos(), "%s in ring 0 (deterministic code) writes to standard error: return the text to the caller", name)
	}
}

// checkTypes reports types whose values, or whose arithmetic, differ from
// machine to machine or from run to run.
func (f *file) checkTypes() {
	reported := 0 // last line reported for floating point, to report each line once
	for cursor := range f.root.Preorder() {
		expr, ok := cursor.Node().(ast.Expr)
		if !ok {
			continue
		}
		if mapType, ok := expr.(*ast.MapType); ok {
			f.checkKey(mapType)
		}
		basic, ok := underlying(f.pass.TypesInfo.TypeOf(expr)).(*types.Basic)
		if !ok {
			continue
		}
		switch {
		case basic.Info()&(types.IsFloat|types.IsComplex) != 0 && basic.Info()&types.IsUntyped == 0:
			if line := f.line(expr.Pos()); line != reported && !f.isExempt(floatingOK, expr.Pos()) {
				reported = line
				f.report(expr.Pos(), "floating point in ring 0 (deterministic code): use integers, or explain why it cannot affect behaviour with %sfloat", directivePrefix)
			}
		case basic.Kind() == types.Uintptr && isTypeName(expr, f.pass.TypesInfo):
			f.report(expr.Pos(), "uintptr in ring 0 (deterministic code): an address differs in each run")
		}
	}
}

// isTypeName reports whether expr denotes a type rather than a value.
func isTypeName(expr ast.Expr, info *types.Info) bool {
	tv, ok := info.Types[expr]
	return ok && tv.IsType()
}

func underlying(t types.Type) types.Type {
	if t == nil {
		return nil
	}
	return t.Underlying()
}

func (f *file) checkKey(m *ast.MapType) {
	if key := f.pass.TypesInfo.TypeOf(m.Key); holdsIdentity(key) {
		f.report(m.Key.Pos(), "map key %s in ring 0 (deterministic code) is or contains a pointer, channel or interface, which cannot be sorted: use an id",
			types.TypeString(key, types.RelativeTo(f.pass.Pkg)))
	}
}

// holdsIdentity reports whether comparing values of type t may compare addresses, that is,
// whether t is or contains a pointer, channel or interface.
func holdsIdentity(t types.Type) bool {
	if _, ok := types.Unalias(t).(*types.TypeParam); ok {
		return false // the key type is only known at instantiation
	}
	switch u := t.Underlying().(type) {
	case *types.Pointer, *types.Chan, *types.Interface:
		return true
	case *types.Basic:
		return u.Kind() == types.UnsafePointer
	case *types.Array:
		return holdsIdentity(u.Elem())
	case *types.Struct:
		for field := range u.Fields() {
			if holdsIdentity(field.Type()) {
				return true
			}
		}
	}
	return false
}
