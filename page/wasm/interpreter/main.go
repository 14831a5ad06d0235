//go:build js && wasm && !webui

// Command interpreter runs students' rules for the simulator of the web UI. It is a separate
// program, so that only a lab has to load it.
package main

import (
	"syscall/js"

	"github.com/lockstep/lockstep/internal/base/sandbox"
)

func main() {
	var server sandbox.Server
	js.Global().Set("lockstepInterpreter", js.FuncOf(func(_ js.Value, args []js.Value) any {
		return server.Serve(args[0].String())
	}))
	js.Global().Call("lockstepInterpreterReady")
	select {}
}
