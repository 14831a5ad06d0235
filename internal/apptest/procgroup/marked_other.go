//go:build unix && !linux

package procgroup

import "syscall"

// These systems have neither a signal on the parent's death nor Linux's /proc.

func dieWithParent(*syscall.SysProcAttr) (release func()) { return func() {} }

func killMarked(string) {}

func (p *Process) outsiders() []int { return nil }

// HasMembers reports whether a process of the group is left.
func (p *Process) HasMembers() bool { return syscall.Kill(-p.pid, 0) == nil }
