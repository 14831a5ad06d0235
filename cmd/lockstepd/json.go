package main

import (
	"encoding/json"
	"io"
)

// printJSON prints the result of a command with --json.
func printJSON(stdout io.Writer, v any) error {
	e := json.NewEncoder(stdout)
	e.SetIndent("", "  ")
	return e.Encode(v)
}
