package core

import (
	"fmt"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/handover"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/disk"
)

// diskWatch notices that a disk hangs: one operation stays the oldest, and a log makes no progress
// in all that time. Neither is enough alone. A background fsync or the removal of a large topic may
// take long without harm, and a log also waits for a disk that is full.
//
// The watch counts its own looks and reads no clock. So a process that was paused, or that gets no
// CPU, does not blame its disk.
type diskWatch struct {
	dir  *storage.LogDir
	disk disk.Watched

	call      uint64 // the oldest operation at the last look
	operation string // describes it
	age       time.Duration
	waits     map[event.Partition]logWait // of the logs that waited at the last look

	state   handover.DiskState // never goes back while call is the oldest
	stalled time.Duration      // the sum of all ages
}

// logWait is for how long a log has waited for the disk without progress.
type logWait struct {
	progress int64
	lasted   time.Duration
}

// look advances the watch by an interval, and returns the longest wait of any log.
func (w *diskWatch) look(
	interval time.Duration, waiting func(*storage.LogDir, func(event.Partition, int64)),
) (longest time.Duration) {
	call, verb, name := w.disk.OldestCall()
	if call == 0 || call != w.call {
		w.call, w.age, w.waits, w.state = call, 0, nil, handover.Working
		return 0
	}
	if w.age == 0 {
		w.operation = fmt.Sprintf("the %s of %s/%s", verb, w.dir.Path, name)
	}
	w.age, w.stalled = w.age+interval, w.stalled+interval
	earlier := w.waits
	w.waits = map[event.Partition]logWait{}
	waiting(w.dir, func(id event.Partition, progress int64) {
		now := logWait{progress, interval}
		if before, ok := earlier[id]; ok && before.progress == progress {
			now.lasted += before.lasted
		}
		w.waits[id], longest = now, max(longest, now.lasted)
	})
	return longest
}

// current is the state, unless the operation has ended since the last look.
func (w *diskWatch) current() handover.DiskState {
	if w.state == handover.Working {
		return handover.Working
	}
	if call, _, _ := w.disk.OldestCall(); call != w.call {
		return handover.Working
	}
	return w.state
}
