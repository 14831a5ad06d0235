//go:build !js || !webui

package sandbox

import (
	"fmt"

	"go.starlark.net/syntax"
)

// rewriter inserts the calls of guards.go into a syntax tree.
type rewriter struct{ err *Error }

func insertGuards(file *syntax.File) *Error {
	var r rewriter
	r.statements(file.Stmts)
	return r.err
}

func (r *rewriter) reject(at syntax.Position, format string, args ...any) {
	if r.err == nil {
		r.err = &Error{int(at.Line), fmt.Sprintf(format, args...)}
	}
}

func (r *rewriter) statements(all []syntax.Stmt) {
	for _, s := range all {
		switch s := s.(type) {
		case *syntax.AssignStmt:
			r.assignment(s)
		case *syntax.DefStmt:
			r.parameters(s.Params)
			r.statements(s.Body)
		case *syntax.ExprStmt:
			s.X = r.expr(s.X)
		case *syntax.IfStmt:
			s.Cond = r.expr(s.Cond)
			r.statements(s.True)
			r.statements(s.False)
		case *syntax.ForStmt:
			r.loopVariables(s.Vars)
			s.X = r.expr(s.X)
			r.statements(s.Body)
		case *syntax.WhileStmt:
			s.Cond = guard(valueGuard, s.While, r.expr(s.Cond)) // gives an empty loop a position
			r.statements(s.Body)
		case *syntax.ReturnStmt:
			if s.Result == nil {
				s.Result = &syntax.Ident{NamePos: s.Return, Name: "None"}
			}
			s.Result = guard(returnGuard, s.Return, r.expr(s.Result))
		case *syntax.LoadStmt:
			r.reject(s.Load, "a rule cannot load other files")
		}
	}
}

func (r *rewriter) assignment(s *syntax.AssignStmt) {
	if s.Op == syntax.STAR_EQ || s.Op == syntax.PERCENT_EQ || s.Op == syntax.LTLT_EQ {
		op := s.Op.String()
		r.reject(s.OpPos, "a rule cannot use %s: write x = x %s y", op, op[:len(op)-1])
	}
	name, checked := valueGuard, []syntax.Expr{r.expr(s.RHS)}
	r.target(s.LHS)
	switch left := unparen(s.LHS).(type) {
	case *syntax.Ident:
		if s.Op != syntax.EQ {
			checked = append(checked, &syntax.Ident{NamePos: left.NamePos, Name: left.Name})
		}
	case *syntax.TupleExpr, *syntax.ListExpr: // the guarded right side holds no container
	default:
		if name = elementGuard; s.Op != syntax.EQ {
			name = numberGuard
		}
	}
	s.RHS = guard(name, s.OpPos, checked...)
}

func unparen(e syntax.Expr) syntax.Expr {
	for p, ok := e.(*syntax.ParenExpr); ok; p, ok = e.(*syntax.ParenExpr) {
		e = p.X
	}
	return e
}

func (r *rewriter) loopVariables(e syntax.Expr) {
	if at, _ := e.Span(); r.target(e) {
		r.reject(at, "the variables of a loop must be names")
	}
}

// target rewrites the left side of an assignment, and reports whether it has an index or a field.
func (r *rewriter) target(e syntax.Expr) (hasIndex bool) {
	var parts []syntax.Expr
	switch e := unparen(e).(type) {
	case *syntax.TupleExpr:
		parts = e.List
	case *syntax.ListExpr:
		parts = e.List
	case *syntax.IndexExpr, *syntax.DotExpr:
		r.expr(e) // in place
		return true
	}
	for _, part := range parts {
		hasIndex = r.target(part) || hasIndex
	}
	return hasIndex
}

func (r *rewriter) parameters(all []syntax.Expr) {
	for _, p := range all {
		if withDefault, ok := p.(*syntax.BinaryExpr); ok {
			withDefault.Y = r.expr(withDefault.Y)
		}
	}
}

func guard(name string, at syntax.Position, args ...syntax.Expr) syntax.Expr {
	fn := &syntax.Ident{NamePos: at, Name: name}
	return &syntax.CallExpr{Fn: fn, Lparen: at, Args: args, Rparen: at}
}

// used returns an expression whose value is checked.
func (r *rewriter) used(e syntax.Expr) syntax.Expr {
	at, _ := e.Span()
	return guard(valueGuard, at, r.expr(e))
}

func (r *rewriter) each(all ...*syntax.Expr) {
	for _, e := range all {
		if *e != nil {
			*e = r.expr(*e)
		}
	}
}

func (r *rewriter) list(all []syntax.Expr) {
	for i := range all {
		r.each(&all[i])
	}
}

func (r *rewriter) expr(e syntax.Expr) syntax.Expr {
	at, _ := e.Span()
	switch e := e.(type) {
	case *syntax.BinaryExpr:
		return r.binary(e)
	case *syntax.CallExpr:
		return r.call(e)
	case *syntax.ParenExpr:
		r.each(&e.X)
	case *syntax.UnaryExpr:
		r.each(&e.X)
	case *syntax.DotExpr:
		r.each(&e.X)
	case *syntax.CondExpr:
		r.each(&e.Cond, &e.True, &e.False)
	case *syntax.IndexExpr:
		e.X, e.Y = r.expr(e.X), r.used(e.Y)
	case *syntax.DictEntry:
		e.Key, e.Value = r.used(e.Key), r.expr(e.Value)
	case *syntax.LambdaExpr:
		r.parameters(e.Params)
		e.Body = r.used(e.Body)
	case *syntax.Ident, *syntax.Literal:
	default:
		r.container(e)
		return guard(valueGuard, at, e)
	}
	return e
}

// container rewrites the parts of an expression that makes a new container.
func (r *rewriter) container(e syntax.Expr) {
	switch e := e.(type) {
	case *syntax.ListExpr:
		r.list(e.List)
	case *syntax.TupleExpr:
		r.list(e.List)
	case *syntax.DictExpr:
		r.list(e.List)
	case *syntax.SliceExpr:
		r.each(&e.X, &e.Lo, &e.Hi, &e.Step)
	case *syntax.Comprehension:
		r.each(&e.Body)
		for _, clause := range e.Clauses {
			switch c := clause.(type) {
			case *syntax.ForClause:
				r.loopVariables(c.Vars)
				r.each(&c.X)
			case *syntax.IfClause:
				r.each(&c.Cond)
			}
		}
	default:
		at, _ := e.Span()
		r.reject(at, "a rule cannot use this expression")
	}
}

func (r *rewriter) binary(e *syntax.BinaryExpr) syntax.Expr {
	if e.Op == syntax.AND || e.Op == syntax.OR {
		r.each(&e.X, &e.Y)
		return e
	}
	e.X, e.Y = r.used(e.X), r.used(e.Y)
	switch e.Op {
	case syntax.STAR:
		return guard(valueGuard, e.OpPos, guard(timesGuard, e.OpPos, e.X, e.Y))
	case syntax.PERCENT:
		return guard(valueGuard, e.OpPos, guard(percentGuard, e.OpPos, e.X, e.Y))
	}
	return guard(valueGuard, e.OpPos, e)
}

func (r *rewriter) call(e *syntax.CallExpr) syntax.Expr {
	for i, arg := range e.Args {
		if keyword, ok := arg.(*syntax.BinaryExpr); ok && keyword.Op == syntax.EQ {
			r.each(&keyword.Y)
		} else if spread, ok := arg.(*syntax.UnaryExpr); ok && isSpread(spread.Op) {
			spread.X = r.used(spread.X)
		} else {
			r.each(&e.Args[i])
		}
	}
	return guard(callGuard, e.Lparen, append([]syntax.Expr{r.expr(e.Fn)}, e.Args...)...)
}

func isSpread(op syntax.Token) bool { return op == syntax.STAR || op == syntax.STARSTAR }
