//go:build !darwin

package platform

// flushesDriveCache is true: only macOS needs more than an fsync.
func flushesDriveCache(string) bool { return true }
