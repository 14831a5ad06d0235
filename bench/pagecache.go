package main

import (
	"context"
	"os"
	"time"
)

// supplyPages keeps the kernel supplied with pages that are cheap to use, for so many bytes of page
// cache, until stop is called.
//
// A virtual machine returns free memory to its host within seconds, and the first touch of such a
// page costs several times as much as a write to it. A server would be fast or slow by how much
// memory its predecessor has just freed. So supplyPages touches the memory beforehand, and frees it
// just ahead of the page cache's growth: the kernel reuses first what was freed last.
func supplyPages(ctx context.Context, bytes int64) (stop func(), err error) {
	const step, ahead, interval = 2 * mib, 64 * mib, 10 * time.Millisecond
	free, err := procBytes("meminfo", "MemFree")
	if bytes = min(bytes+bytes/8, free/2); err != nil || bytes == 0 {
		return func() {}, err
	}
	memory, unmap, err := mapMemory(int(bytes))
	if err != nil {
		return nil, err
	}
	for at := 0; at < len(memory); at += os.Getpagesize() {
		memory[at] = 1
	}
	ctx, cancel := context.WithCancel(ctx)
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		last, _ := procBytes("meminfo", "Cached")
		for due := int64(ahead); len(memory) > 0 && ctx.Err() == nil; sleep(ctx, interval) {
			cached, _ := procBytes("meminfo", "Cached")
			due, last = due+max(cached-last, 0), cached
			n := min(int(due/step*step), len(memory))
			freePages(memory[:n])
			memory, due = memory[n:], due-int64(n)
		}
	}()
	return func() { cancel(); <-stopped; unmap() }, nil
}
