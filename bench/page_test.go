package main

import (
	"flag"
	"path/filepath"
	"testing"

	"github.com/lockstep/lockstep/internal/testkit/recorded"
)

var update = flag.Bool("update", false, "render the pages from their record, without measuring")

func TestPageMatchesItsRecord(t *testing.T) {
	var stored figures
	if err := recorded.Read(filepath.Join("..", figuresRecord), &stored); err != nil {
		t.Fatal(err)
	}
	// An empty report gives the record the program's rows.
	for file, parts := range new(report).updated(stored).parts() {
		file = filepath.Join("..", file)
		want, err := withParts(file, parts)
		if err == nil {
			err = recorded.CheckPage(file, want, *update)
		}
		if err != nil {
			t.Error(err)
		}
	}
}
