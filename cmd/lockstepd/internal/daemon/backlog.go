package daemon

import (
	"fmt"
	"sync"
)

const (
	logBacklog   = 1024     // entries that may wait, besides those of the audit log
	auditBacklog = 32 << 20 // bytes of audit lines that may wait
)

// backlog is the entries that wait for the log's reader, in order. The node never waits for the
// reader, so a full backlog drops entries and counts them. The audit log has room of its own: no
// burst of other lines displaces a change.
type backlog struct {
	mu           sync.Mutex
	entries      []*entry
	others       int // entries that are not the audit log's
	auditSize    int
	dropped      int
	droppedAudit int
}

func (b *backlog) add(x *entry) {
	size := auditSizeOf(x)
	b.mu.Lock()
	defer b.mu.Unlock()
	switch {
	case size > 0 && b.auditSize >= auditRoomFor(x):
		b.droppedAudit += 1 + len(x.more)
		return
	case size > 0:
		b.auditSize += size
	case b.others >= logBacklog:
		b.dropped++
		return
	default:
		b.others++
	}
	b.entries = append(b.entries, x)
}

// auditRoomFor keeps half of the room for requests that only administrators send.
func auditRoomFor(x *entry) int {
	if x.isOfApplications {
		return auditBacklog / 2
	}
	return auditBacklog
}

// take removes the oldest entry. It returns nil if there is none.
func (b *backlog) take() *entry {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.entries) == 0 {
		b.entries = nil
		return nil
	}
	x := b.entries[0]
	b.entries[0], b.entries = nil, b.entries[1:]
	if size := auditSizeOf(x); size > 0 {
		b.auditSize -= size
	} else {
		b.others--
	}
	return x
}

// takeLosses returns warnings about the lines that were dropped since its last call.
func (b *backlog) takeLosses() (warnings []string) {
	const format = "dropped %d %s lines: they were logged faster than they could be written"
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.dropped > 0 {
		warnings = append(warnings, fmt.Sprintf(format, b.dropped, "log"))
	}
	if b.droppedAudit > 0 {
		warnings = append(warnings, fmt.Sprintf(format, b.droppedAudit, "audit"))
	}
	b.dropped, b.droppedAudit = 0, 0
	return warnings
}

// auditSizeOf estimates the memory of an entry of the audit log. It is 0 for other entries.
func auditSizeOf(x *entry) int {
	if x.Logger != loggerAudit {
		return 0
	}
	const overhead = 192 // of the entry and its time
	size := overhead + len(x.Message)
	for _, text := range x.more {
		size += len(text)
	}
	return size
}
