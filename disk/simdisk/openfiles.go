package simdisk

// SetMostOpen limits how many files of the disk may be open at once; 0 is without bound. Files that are open already stay open.
// An operation that needs one more fails with disk.ErrTooManyFiles and changes nothing.
func (d *Disk) SetMostOpen(files int) { d.mostOpen = files }

// OpenFiles is how many files the living process has open.
func (d *Disk) OpenFiles() int { return d.handles }

// Handles is how often the living process has opened an existing file, and not closed it.
func (d *Disk) Handles(name string) int { return d.file(name).opens }

// Refused is how many operations have failed so far because too many files were open.
func (d *Disk) Refused() int64 { return d.refused }

// opens reports whether an operation needs a file descriptor: listing a directory and syncing it do, for as long as they take.
func (o *op) opens() bool { return o.kind == OpOpen || o.kind == OpList || o.kind == OpSyncDir }
