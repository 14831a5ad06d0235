package osdisk

import "golang.org/x/sys/unix"

// space counts as usable what others than root may write.
func (r *directory) space() (total, usable int64, err error) {
	var s unix.Statfs_t
	if err := unix.Fstatfs(r.fd(), &s); err != nil {
		return -1, -1, err
	}
	return int64(s.Blocks) * s.Frsize, int64(s.Bavail) * s.Frsize, nil
}

// Inodes reports the file system's inodes, and how many are free. total is 0 if no limit is known.
func (d *Disk) Inodes(done func(total, free int64)) {
	var s unix.Statfs_t
	d.onName(".", func(string) error { return unix.Fstatfs(d.root.fd(), &s) },
		func(error) { done(int64(s.Files), int64(s.Ffree)) })
}
