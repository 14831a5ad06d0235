package main

import (
	"context"
	"flag"
	"os"
	"sync"
	"testing"
)

// builtLockstepd returns the lockstepd of this tree, which is built once for all tests.
var builtLockstepd func() (string, error)

func TestMain(m *testing.M) {
	flag.Set("test.parallel", "6") // clients mostly wait; the command line overrides it
	dir, err := os.MkdirTemp("", "interop-test-")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(dir)
	builtLockstepd = sync.OnceValues(func() (string, error) {
		return buildLockstepd(context.Background(), dir)
	})
	m.Run()
}

// needLockstepd skips the test with -short.
func needLockstepd(t *testing.T) string {
	t.Helper()
	if testing.Short() {
		t.Skip("runs lockstepd as a process")
	}
	binary, err := builtLockstepd()
	if err != nil {
		t.Fatal(err)
	}
	return binary
}
