//go:build js && wasm

// Command wasm is the simulator for the page: functions that take a schedule, and give what its run
// shows.
//
// The functions come from page/recording. A component calls one with helper.value.ask("outcome",
// schedule), and reads the state of the UI from the signals of page/src/state.ts.
package main

import (
	"encoding/json"
	"runtime/debug"
	"syscall/js"
	"time"

	"github.com/lockstep/lockstep/page/recording"
)

// memoryLimit is when the collector starts to run: one run takes less, and what it leaves is freed
// before the next.
const memoryLimit = 256 << 20

// main offers the functions, as properties of an object named lockstep, to the worker that loaded
// it.
func main() {
	debug.SetGCPercent(-1)
	debug.SetMemoryLimit(memoryLimit)
	all := js.Global().Get("Object").New()
	all.Set(
		"run",
		offer(func(args []js.Value) (any, error) { return recording.Make(args[0].String()) }),
	)
	all.Set("frame", offer(func(args []js.Value) (any, error) {
		return recording.Frame(
			args[0].String(),
			int32(args[1].Int()),
			int32(args[2].Int()),
			int64(args[3].Int()),
		)
	}))
	all.Set(
		"outcome",
		offer(func(args []js.Value) (any, error) { return recording.Outcome(args[0].String()) }),
	)
	all.Set("chances", offer(func(args []js.Value) (any, error) {
		return recording.Chances(
			args[0].String(),
			time.Duration(args[1].Float())*time.Microsecond,
			args[2].Int(),
		)
	}))
	all.Set("verdict", offer(new(asked).goOn))
	offerLessons(all)
	offerLabs(all)
	js.Global().Set("lockstep", all)
	js.Global().Call("lockstepReady")
	select {}
}

// offer makes a function that gives JSON in a Uint8Array, or a string that says what is wrong.
func offer(f func(args []js.Value) (any, error)) js.Func {
	return js.FuncOf(func(_ js.Value, args []js.Value) any {
		answer, err := f(args)
		if err != nil {
			return err.Error()
		}
		text, err := json.Marshal(answer)
		if err != nil {
			return err.Error()
		}
		out := js.Global().Get("Uint8Array").New(len(text))
		js.CopyBytesToJS(out, text)
		return out
	})
}
