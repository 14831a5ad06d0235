//go:build !linux

package procgroup

// HasSpareMemory reports true, because this system has no file that tells.
func HasSpareMemory() bool { return true }
