package main

import (
	"os"
	"path/filepath"
	"strings"
)

// report writes the page of reports, which is a part of the lockstep command: so that needs no
// Node.js to build.
func report() error {
	if err := esbuild("src/report.css", "--outfile=out/report.css"); err != nil {
		return err
	}
	if err := script("src/report.tsx", "out/report.js"); err != nil {
		return err
	}
	page, err := os.ReadFile("src/report.html")
	if err != nil {
		return err
	}
	fill := strings.NewReplacer(
		"STYLE",
		read("out/report.css"),
		"SCRIPT",
		inScript(read("out/report.js")),
	)
	// Another build may embed the page at this moment.
	if err := os.WriteFile("out/report.new", []byte(fill.Replace(string(page))), 0o644); err != nil {
		return err
	}
	return os.Rename("out/report.new", filepath.Join("report", "page.html"))
}

// read is a file that was written just now.
func read(name string) string {
	b, err := os.ReadFile(name)
	if err != nil {
		panic(err)
	}
	return string(b)
}

// inScript is a script as HTML may hold it.
func inScript(text string) string { return strings.ReplaceAll(text, "</script", `<\/script`) }

// script bundles TypeScript with what it imports.
func script(from, to string) error {
	return esbuild(
		from,
		"--loader:.txt=text",
		"--jsx=automatic",
		"--jsx-import-source=preact",
		"--outfile="+to,
	)
}

func esbuild(args ...string) error {
	args = append(args, "--bundle", "--minify", "--log-level=warning", "--target=es2022")
	return run(nil, "node_modules/.bin/esbuild", args...)
}
