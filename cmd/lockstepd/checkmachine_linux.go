package main

import "golang.org/x/sys/unix"

// unfitFileSystem says what is wrong with where records are to be kept; empty: nothing.
func unfitFileSystem(s *unix.Statfs_t) string {
	switch int64(s.Type) {
	case unix.TMPFS_MAGIC, unix.RAMFS_MAGIC:
		return inMemory
	case unix.NFS_SUPER_MAGIC, unix.SMB2_SUPER_MAGIC, unix.CIFS_SUPER_MAGIC:
		return "a network file system: an fsync may not be durable, and a network outage " +
			"stalls the broker"
	}
	return ""
}

// isClockKept reports whether the kernel is told how far its clock is off.
func isClockKept() bool {
	state, err := unix.Adjtimex(&unix.Timex{})
	return err != nil || state != unix.TIME_ERROR // without an answer the clock counts as kept
}
