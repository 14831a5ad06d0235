//go:build !linux

package s3server

import "syscall"

func diesWithParent() *syscall.SysProcAttr { return nil }
