package platform

import (
	"os"
	"syscall"

	"golang.org/x/sys/windows"
)

// Windows never returns the POSIX codes, but the in-memory network of kafkatest does.
var (
	refused  = []syscall.Errno{windows.WSAECONNREFUSED, syscall.ECONNREFUSED}
	reset    = []syscall.Errno{windows.WSAECONNRESET, windows.WSAECONNABORTED, syscall.ECONNRESET}
	diskFull = []syscall.Errno{windows.ERROR_DISK_FULL, windows.ERROR_HANDLE_DISK_FULL}
)

// Both signals are nil: a Windows process cannot receive them.
var ReloadSignal, StatsSignal os.Signal

// SyncDir does nothing: Windows documents no fsync of a directory. Warnings reports that.
func SyncDir(*os.File) error { return nil }

// OpenFileLimit returns a limit of our own choice: Windows allows millions of handles.
func OpenFileLimit() uint64 { return 1 << 16 }

// Space returns the size of the disk that a directory is on, and the bytes that this user may
// still write.
func Space(dir string) (total, usable int64, err error) {
	name, err := windows.UTF16PtrFromString(dir)
	if err != nil {
		return -1, -1, err
	}
	var available, size uint64
	if err := windows.GetDiskFreeSpaceEx(name, &available, &size, nil); err != nil {
		return -1, -1, err
	}
	return int64(size), int64(available), nil
}

// Owner returns -1 twice, as os.Getuid does: Windows has no numeric users.
func Owner(os.FileInfo) (uid, gid int) { return -1, -1 }
