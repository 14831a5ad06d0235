//go:build unix && !linux

package procgroup

import "syscall"

// These systems have neither a signal on the parent's death nor Linux's /proc.

func dieWithParent(*syscall.SysProcAttr) (release func()) { return func() {} }

func killMarked(string) {}
