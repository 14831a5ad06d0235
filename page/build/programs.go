package main

import (
	_ "embed"
	"encoding/ascii85"
	"os"
	"path/filepath"
	"strings"
)

// Inlining adds to the download, so only the runtime and the simulator's inner loop keep it.
// scripts/digests uses these flags too, and so the same compiled packages.
//
//go:embed gcflags.txt
var gcflags string

// program is a WebAssembly module that the page's workers run.
type program struct {
	name   string // as src/worker.ts calls it
	source string // its main package
	flags  []string
}

// programs returns the simulator, and the interpreter of students' code. They are two modules so
// that only a lab loads the interpreter.
func programs() []program {
	return []program{
		{name: "simulator", source: "./wasm", flags: append(strings.Fields(gcflags), "-tags=webui")},
		{name: "interpreter", source: "./wasm/interpreter"},
	}
}

// packed is the file that the page fetches.
func (p program) packed(out string) string { return filepath.Join(out, p.name+".zst") }

// element is the packed program as a part of the single file. Ascii85 is 6 % shorter than base64.
// Its digit "<" could end the element, so "~" replaces it.
func (p program) element(out string) string {
	packed := []byte(read(p.packed(out)))
	text := make([]byte, ascii85.MaxEncodedLen(len(packed)))
	digits := strings.ReplaceAll(string(text[:ascii85.Encode(text, packed)]), "<", "~")
	return `<script type="text/plain" id="` + p.name + `">` + digits + "</script>\n"
}

// build compiles the program, and writes it packed to the directory out.
func (p program) build(out string, well bool) error {
	wasm := filepath.Join("out", p.name+".wasm")
	args := append([]string{"build", "-trimpath", "-ldflags=-s -w", "-o", wasm}, p.flags...)
	if err := run([]string{"GOOS=js", "GOARCH=wasm"}, "go", append(args, p.source)...); err != nil {
		return err
	}
	packed, err := pack(wasm, well)
	if err != nil {
		return err
	}
	return os.WriteFile(p.packed(out), packed, 0o644)
}
