// Wording finds words in users' text that Kafka's documentation has another term for.
//
//	go run ./internal/dev/wording [-doubtful] [PATH...]
//
// Run it in the repository's root. It prints file:line for each word, and exits with 1 if there
// is one. Users' text is the manual, lessons, the web UI, alerts, and Go string literals.
// To keep a word, put a comment with "wording:" and the reason on its line.
package main

import (
	"flag"
	"fmt"
	"os"
	"slices"
)

func main() {
	withDoubtful := flag.Bool("doubtful", false, "also print words that are right in some sentences")
	flag.Parse()
	paths, terms := flag.Args(), replaced
	if len(paths) == 0 {
		paths = []string{"."}
	}
	if *withDoubtful {
		terms = slices.Concat(replaced, doubtful)
	}
	findings, err := checkPaths(paths, terms)
	if err != nil {
		fmt.Fprintln(os.Stderr, "wording:", err)
		os.Exit(2)
	}
	for _, f := range findings {
		fmt.Println(f)
	}
	if len(findings) > 0 {
		os.Exit(1)
	}
}
