package storage

import (
	"testing"

	"github.com/lockstep/lockstep/core/record"
	"pgregory.net/rapid"
)

// stampsOf lists the log's records with the timestamps that a consumer sees.
func (n *node) stampsOf(l *Log) (all []found) {
	n.t.Helper()
	for _, b := range n.content(l) {
		for _, r := range recordsOf(n.t, b) {
			at := r.timestamp
			if b.IsLogAppendTime() {
				at = b.MaxTimestamp()
			}
			if r.offset >= l.LogStartOffset() {
				all = append(all, found{r.offset, at, b.LeaderEpoch()})
			}
		}
	}
	return all
}

// take notes the answer of a search.
func take(got *found, done func(error)) func(offset, timestamp int64, epoch int32, err error) {
	return func(offset, timestamp int64, epoch int32, err error) {
		*got = found{offset, timestamp, epoch}
		done(err)
	}
}

// Timestamps go back, or are missing. The log is compacted, truncated, cut at its start and reopened.
func TestASearchByTimestampAnswersAsAWalkWould(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := newNode(t, rapid.Uint64().Draw(t, "seed"))
		c := compactConfig()
		c.IndexIntervalBytes = int32(rapid.IntRange(0, 300).Draw(t, "interval"))
		l := n.open(n.options(c))
		clock := int64(100)
		compacted := false
		t.Repeat(map[string]func(*rapid.T){
			"append": func(t *rapid.T) {
				codec := rapid.SampledFrom([]record.Codec{0, 0, record.Zstd}).Draw(t, "codec")
				b := record.NewBuilder(nil, record.BatchOptions{ProducerID: -1, Codec: codec})
				clock += int64(rapid.IntRange(0, 5).Draw(t, "later"))
				for range rapid.IntRange(1, 4).Draw(t, "records") {
					at := clock + int64(rapid.IntRange(-20, 20).Draw(t, "off"))
					if rapid.IntRange(0, 9).Draw(t, "none") == 0 {
						at = -1
					}
					key := byte(rapid.IntRange('a', 'g').Draw(t, "key"))
					b.Append(at, []byte{key}, []byte("0123456789"))
				}
				p := b.Build()
				if rapid.IntRange(0, 5).Draw(t, "log append time") == 0 {
					p.SetLogAppendTime(clock)
				}
				n.append(l, p, 0)
				l.SetHighWatermark(l.LogEndOffset())
			},
			"roll":  func(*rapid.T) { n.roll(l) },
			"clean": func(*rapid.T) { n.clean(l); compacted = true },
			"truncate": func(t *rapid.T) {
				ends := []int64{l.LogEndOffset()} // of batches: leader epochs end there
				for _, b := range n.content(l) {
					if b.BaseOffset() >= max(l.LogStartOffset(), l.cleaned) {
						ends = append(ends, b.BaseOffset())
					}
				}
				to := rapid.SampledFrom(ends).Draw(t, "to")
				n.must("truncate", func(done func(error)) { l.TruncateTo(to, done) })
			},
			"delete": func(t *rapid.T) {
				if rapid.IntRange(0, 3).Draw(t, "rarely") == 0 {
					start := rapid.Int64Range(l.LogStartOffset(), l.HighWatermark()).Draw(t, "start")
					l.AdvanceLogStart(start)
					n.must("delete", l.DeleteOldSegments)
				}
			},
			"reopen": func(t *rapid.T) {
				start, point, cleaned := l.LogStartOffset(), l.RecoveryPoint(), l.cleaned
				clean := rapid.Bool().Draw(t, "clean")
				n.must("close", l.Close)
				o := n.options(c)
				o.Clean, o.LogStartOffset, o.RecoveryPoint, o.CleanedUpTo = clean, start, point, cleaned
				l = n.open(o)
				l.SetHighWatermark(l.LogEndOffset())
			},
			"": func(t *rapid.T) {
				all := n.stampsOf(l)
				ts := clock + int64(rapid.IntRange(-30, 30).Draw(t, "ts"))
				want, latest := found{-1, -1, -1}, found{-1, -1, -1}
				for _, r := range all {
					if want.offset < 0 && r.timestamp >= ts {
						want = r
					}
					if r.timestamp > latest.timestamp {
						latest = r
					}
				}
				var got found
				n.must("search", func(done func(error)) {
					l.OffsetForTimestamp(ts, l.LogEndOffset(), take(&got, done))
				})
				if got != want {
					t.Fatalf("timestamp %d: %v, want %v of %v", ts, got, want, all)
				}
				n.must("search", func(done func(error)) {
					l.MaxTimestampOffset(l.LogEndOffset(), take(&got, done))
				})
				// None, as in Kafka, if the batch that had the latest timestamp is empty.
				if got != latest && (got.offset >= 0 || !compacted) {
					t.Fatalf("latest: %v, want %v of %v", got, latest, all)
				}
			},
		})
	})
}

func TestTheLargestTimestampIsOfARecordThatIsNotDeleted(t *testing.T) {
	n := newNode(t, 1)
	c := smallConfig()
	c.SegmentBytes = 1 << 20
	l := n.open(n.options(c))
	for _, timestamp := range []int64{900, 10, 70, 70, 30} {
		n.append(l, batch(0, 0, 1, 20, timestamp), 0)
	}
	l.SetHighWatermark(l.LogEndOffset())
	for start, want := range []int64{0, 2, 2, 3, 4, -1} {
		l.AdvanceLogStart(int64(start))
		n.must("search", func(done func(error)) {
			l.MaxTimestampOffset(l.LogEndOffset(), func(offset, _ int64, _ int32, err error) {
				if offset != want {
					t.Errorf("log start %d: offset %d, want %d", start, offset, want)
				}
				done(err)
			})
		})
	}
}
