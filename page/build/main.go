// Command build makes the page: a folder for any web server, with one file among it that holds
// everything and works from a disk. With --serve it shows the page on loopback.
package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/lockstep/lockstep/page/recording"
	"github.com/spf13/pflag"
)

func main() {
	out := pflag.String("out", "out", "output directory")
	quick := pflag.Bool("quick", false, "compress less: a larger download, built half a minute sooner")
	serve := pflag.String("serve", "", "serve the web UI at this address, such as 127.0.0.1:8080")
	pflag.Parse()
	if err := build(*out, !*quick); err != nil {
		fmt.Fprintln(os.Stderr, "page:", err)
		os.Exit(1)
	}
	if *serve == "" {
		return
	}
	if err := show(*out, *serve); err != nil {
		fmt.Fprintln(os.Stderr, "page:", err)
		os.Exit(1)
	}
}

// build works in the folder page, which has the packages that it needs.
func build(out string, well bool) error {
	if _, err := exec.LookPath("npm"); err != nil {
		return errors.New("building the web UI needs Node.js with npm: install it and try again")
	}
	if err := os.MkdirAll("out", 0o755); err != nil {
		return err
	}
	if err := os.MkdirAll(out, 0o755); err != nil {
		return err
	}
	if _, err := os.Stat("node_modules/.package-lock.json"); errors.Is(err, fs.ErrNotExist) {
		if err := run(nil, "npm", "ci", "--no-audit", "--no-fund"); err != nil {
			return err
		}
	}
	fmt.Fprintln(os.Stderr, "page: compiling the simulator; the first time takes a minute or two")
	for _, p := range programs() {
		if err := p.build(out, well); err != nil {
			return err
		}
	}
	if err := bundle(out); err != nil {
		return err
	}
	return inline(out)
}

// bundle makes the worker a text, which the page's own script holds.
func bundle(out string) error {
	root, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		return err
	}
	lib := filepath.Join(strings.TrimSpace(string(root)), "lib")
	glue, err := os.ReadFile(filepath.Join(lib, "wasm", "wasm_exec.js"))
	if err != nil {
		return err
	}
	if err := os.WriteFile("src/wasm_exec.js", glue, 0o644); err != nil {
		return err
	}
	if err := esbuild("src/worker.ts", "--outfile=out/worker.js"); err != nil {
		return err
	}
	if err := os.Rename("out/worker.js", "out/worker.txt"); err != nil {
		return err
	}
	if err := lessons("out/lessons.txt"); err != nil {
		return err
	}
	if err := labs("out/labs.txt"); err != nil {
		return err
	}
	if err := script("src/app.tsx", filepath.Join(out, "app.js")); err != nil {
		return err
	}
	if err := esbuild("src/style.css", "--outfile="+filepath.Join(out, "app.css")); err != nil {
		return err
	}
	if err := report(); err != nil {
		return err
	}
	page, err := os.ReadFile("src/index.html")
	if err != nil {
		return err
	}
	first, err := firstRun()
	if err != nil {
		return err
	}
	text := strings.Replace(string(page), `id="recording">`, `id="recording">`+first, 1)
	return os.WriteFile(filepath.Join(out, "index.html"), []byte(text), 0o644)
}

// firstRun is the recording of the first schedule: it is on the screen before the simulator is
// there.
func firstRun() (string, error) {
	text, err := os.ReadFile("src/first.txt")
	if err != nil {
		return "", err
	}
	r, err := recording.Make(string(text))
	if err != nil {
		return "", err
	}
	return r.Pack()
}

// inline writes the page as one file.
func inline(out string) error {
	embedded := ""
	for _, p := range programs() {
		embedded += p.element(out)
	}
	app, style := inScript(read(filepath.Join(out, "app.js"))), read(filepath.Join(out, "app.css"))
	page := strings.NewReplacer(
		`<link rel="stylesheet" href="app.css">`, "<style>"+style+"</style>",
		`<script src="app.js" defer></script>`, embedded+"<script>"+app+"</script>",
	).Replace(read(filepath.Join(out, "index.html")))
	return os.WriteFile(filepath.Join(out, "lockstep.html"), []byte(page), 0o644)
}

func run(env []string, name string, args ...string) error {
	c := exec.Command(name, args...)
	c.Env, c.Stdout, c.Stderr = append(os.Environ(), env...), os.Stderr, os.Stderr
	if err := c.Run(); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}
