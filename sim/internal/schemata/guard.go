package schemata

import (
	"errors"
	"fmt"
	"go/ast"
	"go/types"
	"strings"
)

// function adds the mutant's version of a function under another name, and the guard that calls it:
//
//	func (l *Log) end(n int) int { if activeMutant == "M01" { return l.end_mutant7(n) }; …
func (m *merge) function(old, new *ast.FuncDecl) error {
	switch {
	case old.Body == nil || new.Body == nil || signature(old) != signature(new):
		return errors.New("its signature changes")
	case callsRecover(new.Body):
		return errors.New("recover does not work in a copy that the guard calls")
	}
	m.appendDecl(new, m.new.between(new.Pos(), new.Name.End())+m.suffix+
		m.new.between(new.Name.End(), new.End()))
	call := old.Name.Name + m.suffix
	if old.Recv != nil {
		call = m.arguments(old.Recv, "mutantReceiver") + "." + call
	}
	if old.Type.TypeParams != nil {
		call += "[" + m.arguments(old.Type.TypeParams, "mutantType") + "]"
	}
	call += "(" + m.arguments(old.Type.Params, "mutantArgument") + ")"
	if old.Type.Results.NumFields() > 0 {
		call = "return " + call
	} else {
		call += "; return"
	}
	m.insert(old.Body.Lbrace+1, fmt.Sprintf(" if activeMutant == %q { %s };", m.id, call))
	return nil
}

// arguments returns the list that passes parameters on. It names those that are unnamed or blank.
func (m *merge) arguments(parameters *ast.FieldList, prefix string) string {
	var names []string
	invent := func() string { return fmt.Sprint(prefix, len(names)) }
	for _, p := range parameters.List {
		if len(p.Names) == 0 {
			m.insert(p.Type.Pos(), invent()+" ")
			names = append(names, invent())
		}
		for _, id := range p.Names {
			name := id.Name
			if name == "_" {
				name = invent()
				m.replace(id.Pos(), id.End(), name)
			}
			names = append(names, name)
		}
		if _, variadic := p.Type.(*ast.Ellipsis); variadic {
			names[len(names)-1] += "..."
		}
	}
	return strings.Join(names, ", ")
}

// signature is a function's type without the names of its parameters and results.
func signature(f *ast.FuncDecl) string {
	var text strings.Builder
	for _, list := range []*ast.FieldList{f.Type.TypeParams, f.Type.Params, f.Type.Results} {
		text.WriteString(";")
		if list == nil {
			continue
		}
		for _, p := range list.List {
			text.WriteString(strings.Repeat(types.ExprString(p.Type)+",", max(len(p.Names), 1)))
		}
	}
	return text.String()
}

// callsRecover reports whether a body calls recover outside its function literals.
func callsRecover(body *ast.BlockStmt) (found bool) {
	ast.Inspect(body, func(n ast.Node) bool {
		if call, ok := n.(*ast.CallExpr); ok && types.ExprString(call.Fun) == "recover" {
			found = true
		}
		_, literal := n.(*ast.FuncLit)
		return !literal
	})
	return found
}
