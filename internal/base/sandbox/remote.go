//go:build js && webui

package sandbox

import (
	"encoding/json"
	"syscall/js"
)

// Program is a compiled program. In the web UI, the compiled form stays in the interpreter.
type Program struct {
	Functions []Function
	code      string
}

// Compile checks a program's size and syntax.
func Compile(code string) (*Program, *Error) {
	r := send(request{Code: code})
	if r.Error != nil {
		return nil, r.Error
	}
	return &Program{Functions: r.Functions, code: code}, nil
}

// Call calls one of the program's functions with a JSON array of arguments.
func (p *Program) Call(function string, args []byte) Outcome {
	return send(request{Code: p.code, Function: function, Args: args}).Outcome
}

// send calls Server.Serve in the program page/wasm/interpreter.
func send(q request) (r response) {
	serve := js.Global().Get("lockstepInterpreter")
	if serve.Type() != js.TypeFunction {
		panic("the web UI has not loaded the interpreter of rules")
	}
	text, err := json.Marshal(q)
	if err == nil {
		err = json.Unmarshal([]byte(serve.Invoke(string(text)).String()), &r)
	}
	if err != nil {
		panic(err) // both programs come from one build
	}
	return r
}
