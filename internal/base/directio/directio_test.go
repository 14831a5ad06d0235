package directio

import (
	"bytes"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
)

func TestAnyRangeIsReadIntoAnyMemory(t *testing.T) {
	content := make([]byte, 2*bufferSize+777)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content)
	name := filepath.Join(t.TempDir(), "a")
	if err := os.WriteFile(name, content, 0o644); err != nil {
		t.Fatal(err)
	}
	f, err := os.OpenFile(name, os.O_RDONLY|Flag, 0)
	if IsUnsupported(err) {
		t.Skip("the temporary directory has no direct reads")
	}
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	memory, end := make([]byte, 3*bufferSize), len(content)
	for _, shift := range []int{0, 1} {
		for _, pos := range []int{0, 1, alignment, end - 777, end - 1, end, end + alignment} {
			for _, size := range []int{0, 1, alignment, alignment + 1, end, end + alignment} {
				p := memory[shift:][:size]
				clear(p)
				n, err := ReadAt(f, p, int64(pos))
				if err != nil || !bytes.Equal(p[:n], content[min(pos, end):min(pos+size, end)]) {
					t.Errorf("%d bytes at %d, shifted by %d: got %d, %v", size, pos, shift, n, err)
				}
			}
		}
	}
}
