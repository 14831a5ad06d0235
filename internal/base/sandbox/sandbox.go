// Package sandbox runs students' functions, written in Starlark, within limits on steps and memory.
//
// Arguments and results are JSON, because the web UI runs the interpreter as a separate program
// that it loads only for a lab. A function has no I/O, and no state survives a call.
package sandbox

import (
	"encoding/json"
	"fmt"
)

// The limits of a program and of one call.
const (
	MaxLines = 25 // without empty lines and comments
	MaxBytes = 8 << 10
	MaxSteps = 100_000 // of the interpreter, plus the size of each value that an operation uses
	MaxSize  = 4096    // elements or bytes of one value

	maxPrinted      = 10 // lines
	maxPrintedBytes = 200
)

// Function is a function that a program defines at its top level.
type Function struct {
	Name   string `json:"name"`
	Params int    `json:"params"`
	Line   int    `json:"line"`
}

// Outcome is the result of a call.
type Outcome struct {
	// Value is the result as JSON if it is None, a bool or an integer of 64 bits, else empty.
	Value   json.RawMessage `json:"value,omitempty"`
	Text    string          `json:"text"` // the result as the language writes it
	Line    int             `json:"line"` // of the return statement, else of the function
	Printed []string        `json:"printed,omitempty"`
	Error   *Error          `json:"error,omitempty"`
}

// Error is a mistake in a program.
type Error struct {
	Line int    `json:"line"` // from 1; 0 if it concerns the whole program
	Text string `json:"text"`
}

func (e *Error) Error() string {
	if e.Line == 0 {
		return e.Text
	}
	return fmt.Sprintf("line %d: %s", e.Line, e.Text)
}

// request is a message from the web UI's simulator to its interpreter. Without a function, it
// requests only the compilation.
type request struct {
	Code     string          `json:"code"`
	Function string          `json:"function,omitempty"`
	Args     json.RawMessage `json:"args,omitempty"`
}

type response struct {
	Outcome
	Functions []Function `json:"functions,omitempty"`
}
