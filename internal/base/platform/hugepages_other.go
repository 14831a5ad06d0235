//go:build !linux

package platform

// UseHugePages does nothing on this system.
func UseHugePages(int) {}
