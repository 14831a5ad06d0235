package main

import (
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// mapMemory maps memory outside Go's heap, until unmap is called.
func mapMemory(bytes int) (memory []byte, unmap func(), err error) {
	memory, err = syscall.Mmap(-1, 0, bytes, syscall.PROT_READ|syscall.PROT_WRITE,
		syscall.MAP_ANON|syscall.MAP_PRIVATE)
	if err != nil {
		return nil, nil, err
	}
	_ = syscall.Madvise(memory, syscall.MADV_HUGEPAGE) // small pages only take longer
	return memory, func() { syscall.Munmap(memory) }, nil
}

// freePages gives the pages of mapped memory back to the kernel.
func freePages(memory []byte) { _ = syscall.Madvise(memory, syscall.MADV_DONTNEED) }

// processCPU reads the clock that clock_getcpuclockid(3) names. /proc counts only whole ticks.
func processCPU(pid int) (time.Duration, error) {
	const schedulerClock = 2
	var t unix.Timespec
	err := unix.ClockGettime(int32(^pid<<3|schedulerClock), &t)
	return time.Duration(t.Nano()), err
}
