package platform

import (
	"runtime"

	"golang.org/x/sys/unix"
)

// UseHugePages asks Linux to back the next bytes of the heap with transparent huge pages, which
// many distributions give only on request. It takes no memory until the program uses them.
//
// The Go runtime has no such setting. So the function allocates the range, marks it, and frees it
// for the allocator to use again.
func UseHugePages(bytes int) {
	const piece = 32 << 20 // the runtime clears a whole piece if any part of it was used before
	pieces := make([][]byte, bytes/piece)
	for i := range pieces {
		pieces[i] = make([]byte, piece)
		_ = unix.Madvise(pieces[i], unix.MADV_HUGEPAGE) // a kernel without them only is slower
	}
	runtime.KeepAlive(pieces)
	runtime.GC()
}
