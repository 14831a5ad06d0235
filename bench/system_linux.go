package main

import (
	"os"
	"os/exec"
	"syscall"
)

func endWithParent(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
}

// touchMemory writes to so many bytes of free memory and frees them. The kernel reuses the pages
// that were freed last.
func touchMemory(bytes int64) error {
	if bytes == 0 {
		return nil
	}
	memory, err := syscall.Mmap(-1, 0, int(bytes), syscall.PROT_READ|syscall.PROT_WRITE,
		syscall.MAP_ANON|syscall.MAP_PRIVATE)
	if err != nil {
		return err
	}
	_ = syscall.Madvise(memory, syscall.MADV_HUGEPAGE) // small pages only take longer
	for at := 0; at < len(memory); at += os.Getpagesize() {
		memory[at] = 1
	}
	return syscall.Munmap(memory)
}
