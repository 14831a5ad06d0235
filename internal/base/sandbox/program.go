//go:build !js || !webui

package sandbox

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/lockstep/lockstep/internal/base/safetext"
	"go.starlark.net/resolve"
	"go.starlark.net/starlark"
	"go.starlark.net/syntax"
)

// fileName marks the frames and positions of the student's code.
const fileName = "rule"

// Program is a compiled program.
type Program struct {
	Functions []Function
	compiled  *starlark.Program
}

// Compile checks a program's size and syntax.
func Compile(code string) (*Program, *Error) {
	if err := checkText(code); err != nil {
		return nil, err
	}
	options := syntax.FileOptions{While: true, Set: true}
	file, err := options.Parse(fileName, code, 0)
	if err != nil {
		return nil, syntaxError(err, code)
	}
	p := &Program{}
	for _, s := range file.Stmts {
		if def, ok := s.(*syntax.DefStmt); ok {
			p.Functions = append(p.Functions, Function{def.Name.Name, len(def.Params), int(def.Def.Line)})
		}
	}
	if err := insertGuards(file); err != nil {
		return nil, err
	}
	if p.compiled, err = starlark.FileProgram(file, predeclared.Has); err != nil {
		return nil, syntaxError(err, code)
	}
	return p, nil
}

func checkText(code string) *Error {
	if len(code) > MaxBytes {
		return &Error{Text: fmt.Sprintf("the code has %d bytes; the limit is %d", len(code), MaxBytes)}
	}
	lines := 0
	for i, line := range strings.Split(code, "\n") {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			lines++
		}
		switch {
		case !utf8.ValidString(line):
			return &Error{i + 1, "the text is not UTF-8"}
		case lines > MaxLines:
			return &Error{i + 1, fmt.Sprintf(
				"a rule has at most %d lines, without empty lines and comments", MaxLines)}
		}
	}
	return nil
}

func syntaxError(err error, code string) *Error {
	var scan syntax.Error
	var names resolve.ErrorList
	switch {
	case errors.As(err, &scan):
		line := int(scan.Pos.Line)
		if strings.HasPrefix(scan.Msg, "got newline") && scan.Pos.Col == 1 {
			line-- // the scanner has moved past the line's end
		}
		lines := strings.Split(strings.TrimRight(code, "\n"), "\n")
		line = min(max(line, 1), len(lines))
		return &Error{line, "syntax error: " + scan.Msg + pythonHint(scan.Msg, lines[line-1])}
	case errors.As(err, &names):
		return &Error{int(names[0].Pos.Line), names[0].Msg}
	}
	return &Error{Text: err.Error()}
}

// call is the state of one call. The guards find it in the thread.
type call struct {
	line    int // of the last return statement in the called function
	printed []string
}

const callKey = "call"

// Call calls one of the program's functions with a JSON array of arguments. It runs the top level
// again first, so that a global variable cannot carry knowledge from one node to another.
func (p *Program) Call(function string, args []byte) Outcome {
	c := &call{}
	for _, f := range p.Functions {
		if f.Name == function {
			c.line = f.Line
		}
	}
	thread := &starlark.Thread{Print: c.print}
	thread.SetLocal(callKey, c)
	thread.SetMaxExecutionSteps(MaxSteps)
	result, err := p.run(thread, function, args)
	if err != nil {
		return Outcome{Printed: c.printed, Error: runError(err, thread, c.line)}
	}
	return Outcome{
		Value: scalarJSON(result), Text: shorten(result.String()), Line: c.line, Printed: c.printed,
	}
}

func (p *Program) run(t *starlark.Thread, function string, args []byte) (starlark.Value, error) {
	values, err := decodeArgs(args)
	if err != nil {
		return nil, err
	}
	globals, err := p.compiled.Init(t, predeclared)
	if err != nil {
		return nil, err
	}
	if globals[function] == nil {
		return nil, fmt.Errorf("there is no function %s", function)
	}
	return starlark.Call(t, globals[function], values, nil)
}

func (c *call) print(_ *starlark.Thread, text string) {
	if len(c.printed) < maxPrinted {
		c.printed = append(c.printed, shorten(text))
	}
}

func runError(err error, t *starlark.Thread, line int) *Error {
	e := &Error{Line: line, Text: shorten(err.Error()) + pythonHint(err.Error(), "")}
	if eval := (*starlark.EvalError)(nil); errors.As(err, &eval) {
		for _, frame := range eval.CallStack {
			if frame.Pos.Filename() == fileName && frame.Pos.Line > 0 {
				e.Line = int(frame.Pos.Line)
			}
		}
	}
	if t.Steps >= MaxSteps {
		e.Text = fmt.Sprintf("the call has not returned after %d steps: is this loop endless?", MaxSteps)
	}
	return e
}

// shorten returns one line of valid UTF-8, so that it cannot pass for output of the program.
func shorten(text string) string {
	if len(text) > maxPrintedBytes {
		text = text[:maxPrintedBytes] + "…"
	}
	return safetext.Line(strings.ToValidUTF8(text, "?"))
}
