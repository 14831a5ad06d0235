package schemata

import (
	"errors"
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"path"
	"slices"
)

// merge collects the edits for one mutant.
//
// Invariant: while the mutant is inactive, no edit changes what the program does. No edit adds a
// line before the end of a file, so stack traces keep their line numbers.
type merge struct {
	tree    *Tree
	id      string
	suffix  string             // of the names of copied functions
	patched map[string]*source // by path
	edits   map[string][]edit  // by path
	added   []string           // keys for Tree.added

	// The file that is being merged.
	path     string
	siblings map[string]*source // the original files of its package
	old, new *source
}

func (m *merge) file(name string) (err error) {
	if m.siblings, err = m.tree.load(path.Dir(name)); err != nil {
		return err
	}
	m.path, m.old, m.new = name, m.siblings[name], m.patched[name]
	if m.old == nil {
		return errors.New("the package has no such file")
	}
	if err := m.imports(); err != nil {
		return err
	}
	for _, d := range m.new.decls {
		switch old := m.old.find(d.key); {
		case old == nil:
			err = m.declare(d)
		case m.old.textOf(old.node) != m.new.textOf(d.node):
			err = m.change(old, d)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", d.key, err)
		}
	}
	for _, d := range m.old.decls {
		if m.new.find(d.key) == nil && !m.mayKeep(d) {
			return fmt.Errorf("%s: its removal may change other code", d.key)
		}
	}
	return nil
}

// imports adds the mutant's new imports. The original functions still use any that it drops.
func (m *merge) imports() error {
	for _, spec := range m.new.syntax.Imports {
		text := m.new.textOf(spec)
		if slices.ContainsFunc(m.old.syntax.Imports, func(old *ast.ImportSpec) bool {
			return m.old.textOf(old) == text
		}) {
			continue
		}
		if spec.Name != nil && (spec.Name.Name == "_" || spec.Name.Name == ".") {
			return fmt.Errorf("import %s may change other code", text)
		}
		m.insert(m.old.syntax.Name.End(), "; import "+text)
	}
	return nil
}

// declare adds a declaration that only the mutant has.
func (m *merge) declare(d *decl) error {
	for _, name := range d.names {
		if isMethod(d) && !m.isUnusedMember(name, nil) || !isMethod(d) && isSpecial(name) {
			return errors.New("its name may change other code")
		}
		if err := m.reserve(name); err != nil {
			return err
		}
	}
	if d.keyword == "var" && hasEffect(d.node) {
		return errors.New("its initializer would run for all mutants")
	}
	m.appendDecl(d.node, d.keyword+" "+m.new.textOf(d.node))
	return nil
}

// mayKeep reports whether a declaration that the mutant removes can stay without an effect.
func (m *merge) mayKeep(d *decl) bool {
	if isMethod(d) {
		return m.isUnusedMember(d.names[0], m.patched)
	}
	return !slices.ContainsFunc(d.names, isSpecial) && !(d.keyword == "var" && hasEffect(d.node))
}

func (m *merge) change(old, new *decl) error {
	switch node := new.node.(type) {
	case *ast.FuncDecl:
		return m.function(old.node.(*ast.FuncDecl), node)
	case *ast.TypeSpec:
		return m.fields(old.node.(*ast.TypeSpec), node)
	}
	return errors.New("its value changes")
}

// fields adds the fields that the mutant adds to a struct. For other mutants they stay zero.
func (m *merge) fields(old, new *ast.TypeSpec) error {
	before, wasStruct := old.Type.(*ast.StructType)
	after, isStruct := new.Type.(*ast.StructType)
	if !wasStruct || !isStruct ||
		m.old.between(old.Pos(), before.Pos()) != m.new.between(new.Pos(), after.Pos()) {
		return errors.New("the type changes")
	}
	kept := fieldsOf(m.old, before)
	for _, f := range fieldsOf(m.new, after) {
		if len(kept) > 0 && f == kept[0] {
			kept = kept[1:]
			continue
		}
		if f.name == "" || !m.isUnusedMember(f.name, nil) {
			return fmt.Errorf("field %s %s may change other code", f.name, f.typ)
		}
		if err := m.reserve(f.name); err != nil {
			return err
		}
		m.insert(before.Fields.Opening+1, f.name+" "+f.typ+";")
	}
	if len(kept) > 0 {
		return errors.New("it loses a field")
	}
	return nil
}

type field struct{ name, typ string } // an embedded field has no name; typ includes the tag

func fieldsOf(s *source, t *ast.StructType) (fields []field) {
	for _, f := range t.Fields.List {
		typ := s.between(f.Type.Pos(), f.End())
		if len(f.Names) == 0 {
			fields = append(fields, field{"", typ})
		}
		for _, name := range f.Names {
			fields = append(fields, field{name.Name, typ})
		}
	}
	return fields
}

// isUnusedMember reports whether no code can depend on a field or method of this name: then it
// neither hides a promoted one nor implements an interface. The files in patched replace the
// package's originals.
func (m *merge) isUnusedMember(name string, patched map[string]*source) bool {
	for file, s := range m.siblings { // order: any use decides
		if patched[file] != nil {
			s = patched[file]
		}
		if s.members[name] {
			return false
		}
	}
	return !token.IsExported(name)
}

// reserve fails if another mutant has added the name to the package.
func (m *merge) reserve(name string) error {
	key := path.Dir(m.path) + " " + name
	if other, taken := m.tree.added[key]; taken {
		return fmt.Errorf("mutant %s adds the name %s, too", other, name)
	}
	m.added = append(m.added, key)
	return nil
}

func isMethod(d *decl) bool {
	f, ok := d.node.(*ast.FuncDecl)
	return ok && f.Recv != nil
}

// isSpecial reports whether declaring a name has an effect on code that is unaware of it.
func isSpecial(name string) bool { return name == "init" || types.Universe.Lookup(name) != nil }

// hasEffect reports whether a variable's initializer calls a function that may have an effect.
func hasEffect(variable ast.Node) bool {
	pure := []string{"errors.New", "make", "new"}
	for n := range ast.Preorder(variable) {
		if call, ok := n.(*ast.CallExpr); ok && !slices.Contains(pure, types.ExprString(call.Fun)) {
			return true
		}
	}
	return false
}

func (m *merge) insert(at token.Pos, text string) { m.replace(at, at, text) }

func (m *merge) replace(start, end token.Pos, text string) {
	m.edits[m.path] = append(m.edits[m.path], edit{m.old.offset(start), m.old.offset(end), text})
}

// appendDecl adds text to the file, under the line numbers that a node has in the patched file.
func (m *merge) appendDecl(n ast.Node, text string) {
	line := m.new.lines.Line(n.Pos())
	m.insert(m.old.syntax.FileEnd, fmt.Sprintf("\n//line :%d:1\n%s\n", line, text))
}
