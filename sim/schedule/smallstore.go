package schedule

import "time"

// objectsAreSpoiled keeps segments on disk for a while after their copy, and harms objects then.
func (w *smallWorld) objectsAreSpoiled() {
	const lasts = 1400 * time.Millisecond
	kinds := []Kind{CorruptObjects, RemoveObjects, ArchiveObjects}
	for i, k := range w.Perm(len(kinds)) {
		w.stage(Fault{
			Kind: kinds[k], Target: AllBrokers, Size: pick[int64](w.Rand, 10, 30, 30, 0),
			At: time.Duration(i+1) * (lasts + time.Millisecond), For: lasts,
		})
	}
	w.tune = func(t *TopicOptions, late *ConsumerOptions) {
		t.LocalRetention, late.Rewind = 1500*time.Millisecond, 2*time.Second
	}
}

// storeIsUnmounted may also restart the leader, which then has never seen the right store.
func (w *smallWorld) storeIsUnmounted() {
	at := 1500*time.Millisecond + w.drawStart()/2
	target := pick(w.Rand, AllBrokers, w.leader())
	w.stage(Fault{Kind: StoreUnmounted, Target: target, At: at, For: 2500 * time.Millisecond})
	if w.IntN(2) == 0 {
		w.stage(Fault{Kind: CleanRestart, Target: w.leader(), At: at + time.Millisecond, For: at / 20})
	}
	w.timestampsLieAhead()
}

// partitionsShareCopyQuota closes the segments of several partitions at about the same time.
func (w *smallWorld) partitionsShareCopyQuota() {
	t := w.topic()
	w.o.For, t.Partitions, t.RF, t.MinISR = 2*time.Second, 4, 1, 1
	w.tune = func(t *TopicOptions, late *ConsumerOptions) {
		t.SegmentTime, t.LocalRetention = 1500*time.Millisecond, time.Second
		w.o.Tier.Threads, w.o.Tier.CopyQuota = 0, w.o.bytesIn(time.Second/5)
		w.o.Tier.Interval, late.Rewind, late.Asks = 500*time.Millisecond, 2*time.Second, 0
	}
}

// timestampsLieAhead has a leader stamp some batches with a clock that is fast, though
// by less than the nodes notice.
func (w *smallWorld) timestampsLieAhead() {
	w.stage(Fault{
		Kind: ClockOffset, Target: w.leader(), Size: (drawnMaxSkew * 4 / 5).Milliseconds(),
		At: 2*time.Second + w.drawStart(), For: 3 * time.Second, // outlasts a restart
	})
	w.tune = func(t *TopicOptions, _ *ConsumerOptions) {
		t.Timestamps, t.LocalRetention = LogAppendTime, time.Second
	}
}
