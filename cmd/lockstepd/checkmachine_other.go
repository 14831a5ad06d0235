//go:build unix && !linux

package main

import "golang.org/x/sys/unix"

// Only Linux is asked.
func unfitFileSystem(*unix.Statfs_t) string { return "" }

func isClockKept() bool { return true }
