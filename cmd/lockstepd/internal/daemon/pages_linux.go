package daemon

import (
	"bytes"
	"fmt"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// forgetPages takes the program's own pages out of memory: most are code and tables that only a start needs, and they are two thirds of
// what a small node has resident. What is needed again comes back from the page cache, without a read from the disk.
func forgetPages() {
	own, err := os.Readlink("/proc/self/exe")
	if err != nil {
		return
	}
	maps, err := os.ReadFile("/proc/self/smaps")
	if err != nil {
		return
	}
	for _, m := range unchangedMappings(maps, own) {
		// An error means that the pages stay, which does no harm.
		_, _, _ = unix.Syscall(unix.SYS_MADVISE, m.at, m.size, unix.MADV_DONTNEED)
	}
}

// mapping is a part of a file in memory.
type mapping struct{ at, size uintptr }

// unchangedMappings are those of a file that cannot be written to and have no page that differs from the file. A loader may have changed
// one before it protected it: that one would come back as it was in the file.
func unchangedMappings(smaps []byte, file string) (found []mapping) {
	var at, end uintptr
	isOwn := false
	for line := range bytes.Lines(smaps) {
		fields := strings.Fields(string(line))
		switch {
		case len(fields) >= 5 && !strings.HasSuffix(fields[0], ":"): // 00400000-00c48000 r-xp 00000000 fe:00 10240165 /usr/bin/lockstepd
			_, err := fmt.Sscanf(fields[0], "%x-%x", &at, &end)
			isOwn = err == nil && len(fields) == 6 && fields[5] == file && fields[1][1] == '-'
		case isOwn && len(fields) == 3 && fields[0] == "Anonymous:" && fields[1] == "0":
			found = append(found, mapping{at, end - at})
		}
	}
	return found
}
