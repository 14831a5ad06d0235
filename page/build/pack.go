package main

import (
	"crypto/sha256"
	"encoding/hex"
	"os"
	"path/filepath"
)

// Levels of zstd. Level 20 has a window of 32 MiB, the largest that fzstd can decompress.
const quickLevel, bestLevel = "3", "20"

// pack compresses the program: browsers know no format that is as good, so the page unpacks it
// itself. Well takes half a minute, and is done once for each program.
func pack(wasm string, well bool) ([]byte, error) {
	sum := sha256.New()
	sources := []string{wasm, "build/pack.js", "build/flatten.js", "src/delta.js", "src/functable.js"}
	for _, name := range sources {
		b, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		sum.Write(b)
	}
	packed := wasm + "." + hex.EncodeToString(sum.Sum(nil)[:8]) + ".zst"
	if b, err := os.ReadFile(packed); err == nil {
		return b, nil
	}
	if !well {
		quick := filepath.Join("out", "quick.zst")
		defer os.Remove(quick)
		return compress(wasm, quick, quickLevel)
	}
	old, _ := filepath.Glob(wasm + ".*.zst") // the pattern is right
	for _, name := range old {
		if err := os.Remove(name); err != nil {
			return nil, err
		}
	}
	return compress(wasm, packed, bestLevel)
}

// compress writes the packed program to a file, and returns its bytes.
func compress(wasm, packed, level string) ([]byte, error) {
	if err := run(nil, "node", "build/pack.js", wasm, packed, level); err != nil {
		return nil, err
	}
	return os.ReadFile(packed)
}
