package schemata

import (
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// source is one version of a Go file.
type source struct {
	text    []byte
	lines   *token.File
	syntax  *ast.File
	decls   []*decl
	members map[string]bool // names that the file selects (x.name) or requires in an interface
}

// decl is a top-level declaration. A group in parentheses has one for each of its lines, unless
// the group enumerates constants.
type decl struct {
	key     string // unique in the file: "func (*T) name", "const firstName"
	keyword string // to write before the node, if the node is a line of a group
	names   []string
	node    ast.Node
}

// load returns the original files of a package by their paths.
func (t *Tree) load(dir string) (map[string]*source, error) {
	if files := t.packages[dir]; files != nil {
		return files, nil
	}
	p, err := build.ImportDir(filepath.Join(t.root, filepath.FromSlash(dir)), 0)
	if err != nil {
		return nil, err
	}
	files := map[string]*source{}
	for _, base := range p.GoFiles {
		text, err := os.ReadFile(filepath.Join(p.Dir, base))
		if err != nil {
			return nil, err
		}
		name := path.Join(dir, base)
		if files[name], err = parse(name, text); err != nil {
			return nil, err
		}
	}
	t.packages[dir] = files
	return files, nil
}

func parse(name string, text []byte) (*source, error) {
	fset := token.NewFileSet()
	syntax, err := parser.ParseFile(fset, name, text, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	s := &source{text: text, lines: fset.File(syntax.Package), syntax: syntax}
	for _, d := range syntax.Decls {
		switch d := d.(type) {
		case *ast.FuncDecl:
			s.addFunction(d)
		case *ast.GenDecl:
			s.addGroup(d)
		}
	}
	s.members = membersOf(syntax)
	return s, nil
}

func (s *source) addFunction(f *ast.FuncDecl) {
	keyword := "func"
	if f.Recv != nil && len(f.Recv.List) > 0 {
		keyword += " (" + types.ExprString(f.Recv.List[0].Type) + ")"
	}
	s.add(keyword, &decl{names: []string{f.Name.Name}, node: f})
}

func (s *source) addGroup(g *ast.GenDecl) {
	keyword := g.Tok.String()
	if g.Tok == token.CONST && isEnumeration(g) {
		whole := &decl{node: g}
		for _, spec := range g.Specs {
			whole.names = append(whole.names, namesOf(spec.(*ast.ValueSpec).Names)...)
		}
		s.add(keyword, whole)
		return
	}
	for _, spec := range g.Specs {
		switch spec := spec.(type) {
		case *ast.TypeSpec:
			s.add(keyword, &decl{keyword: keyword, names: []string{spec.Name.Name}, node: spec})
		case *ast.ValueSpec:
			s.add(keyword, &decl{keyword: keyword, names: namesOf(spec.Names), node: spec})
		}
	}
}

func (s *source) add(keyword string, d *decl) {
	d.key = keyword + " " + strings.Join(d.names[:min(len(d.names), 1)], "")
	for s.find(d.key) != nil { // "var _" and "func init" may repeat
		d.key += "'"
	}
	s.decls = append(s.decls, d)
}

func (s *source) find(key string) *decl {
	if i := slices.IndexFunc(s.decls, func(d *decl) bool { return d.key == key }); i >= 0 {
		return s.decls[i]
	}
	return nil
}

func (s *source) offset(p token.Pos) int { return s.lines.Offset(p) }

func (s *source) between(start, end token.Pos) string {
	return string(s.text[s.offset(start):s.offset(end)])
}

func (s *source) textOf(n ast.Node) string { return s.between(n.Pos(), n.End()) }

// isEnumeration reports whether the value of a constant depends on its place in the group.
func isEnumeration(g *ast.GenDecl) bool {
	return mentions(g, "iota") || slices.ContainsFunc(g.Specs, func(spec ast.Spec) bool {
		return len(spec.(*ast.ValueSpec).Values) == 0
	})
}

func mentions(root ast.Node, name string) bool {
	for n := range ast.Preorder(root) {
		if id, ok := n.(*ast.Ident); ok && id.Name == name {
			return true
		}
	}
	return false
}

func membersOf(f *ast.File) map[string]bool {
	members := map[string]bool{}
	for n := range ast.Preorder(f) {
		switch n := n.(type) {
		case *ast.SelectorExpr:
			members[n.Sel.Name] = true
		case *ast.InterfaceType:
			for _, method := range n.Methods.List {
				for _, name := range method.Names {
					members[name.Name] = true
				}
			}
		}
	}
	return members
}

func namesOf(ids []*ast.Ident) (names []string) {
	for _, id := range ids {
		names = append(names, id.Name)
	}
	return names
}
