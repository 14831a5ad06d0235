package storage

// DiskError is the error of a call to a disk. Only checkedDisk makes one, where the call returns.
type DiskError struct {
	Dir *LogDir // nil for a log that no Manager has opened, such as the metadata log
	Op  string  // such as "read", "write", "fsync" or "rename"
	Err error
}

const opRead = "read"

// Error returns the disk's own text, which names the call and the file.
func (e *DiskError) Error() string { return e.Err.Error() }

// Unwrap lets errors.Is find the errors of package disk.
func (e *DiskError) Unwrap() error { return e.Err }
