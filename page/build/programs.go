package main

import (
	_ "embed"
	"os"
	"path/filepath"
	"strings"
)

// Inlining adds to the download, so only the runtime and the simulator's inner loop keep it.
// scripts/digests uses these flags too.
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

// element is the packed program as a part of the single file.
func (p program) element(out string) string {
	return `<script type="text/plain" id="` + p.name + `">` + septets(read(p.packed(out))) + "</script>\n"
}

// septets returns a text with seven bits of data in each character, which is 12 % shorter than
// base64. An HTML parser changes NUL and CR, and tools convert line ends. A "/" or "!" after "<"
// could end the element or begin a comment. These characters get an eighth bit, which
// src/septets.ts ignores.
func septets(data string) string {
	var text strings.Builder
	var last rune
	write := func(bits uint) {
		r := rune(bits & 0x7f)
		if strings.ContainsRune("\x00\r\n", r) || last == '<' && (r == '/' || r == '!') {
			r |= 0x80
		}
		text.WriteRune(r)
		last = r
	}
	var bits, count uint
	for _, b := range []byte(data) {
		bits = bits<<8 | uint(b)
		for count += 8; count >= 7; count -= 7 {
			write(bits >> (count - 7))
		}
	}
	if count > 0 {
		write(bits << (7 - count))
	}
	return text.String()
}

// build compiles the program, and writes it packed to the directory out.
func (p program) build(out string, well bool) error {
	wasm := filepath.Join("out", p.name+".wasm")
	args := append([]string{"build", "-trimpath", "-ldflags=-s -w", "-o", wasm}, p.flags...)
	// The second version of encoding/json adds 0.3 MB to the download.
	env := []string{"GOOS=js", "GOARCH=wasm", "GOEXPERIMENT=nojsonv2"}
	if err := run(env, "go", append(args, p.source)...); err != nil {
		return err
	}
	packed, err := pack(wasm, well)
	if err != nil {
		return err
	}
	return os.WriteFile(p.packed(out), packed, 0o644)
}
