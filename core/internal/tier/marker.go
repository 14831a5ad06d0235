package tier

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/internal/format/remotelog"
	"github.com/lockstep/lockstep/scheduler"
)

// marker follows the object that says that a store is this cluster's. Without it a broker finishes
// no copy and no deletion, and takes no missing object for a lost one.
//
// A broker writes the marker if the cluster has no remote segment, or if the store has one of the
// segments: Apache Kafka and earlier releases write no marker, and a lifecycle rule may expire it.
type marker struct {
	m         *Manager
	isPresent bool // at the last read
	adopting  bool
	waiting   []func(error)     // for the adoption
	retryAt   scheduler.Instant // of an adoption that has found the wrong store
}

var errUnmarked = errors.New("the store lacks the cluster's marker")

// maxWitnesses is for how many remote segments a broker looks in a store without a marker.
const maxWitnesses = 8

func (k *marker) key() string { return k.m.cfg.Layout.MarkerKey(k.m.cfg.ClusterID) }

// exists looks for an object. It reads a byte, because a store may tell sizes and deny reads.
func (s *store) exists(key string, done func(found bool, err error)) {
	s.get(key, 0, make([]byte, 1), func(_ int, _ int64, err error) {
		if err == nil || isOfObject(err) {
			done(!errors.Is(err, disk.ErrNotExist), nil)
			return
		}
		done(false, err)
	})
}

// findAny reports whether the store has the log object of one of some segments.
func (s *store) findAny(segments []*segment, done func(found bool, err error)) {
	if len(segments) == 0 {
		done(false, nil)
		return
	}
	s.exists(s.m.cfg.Layout.LogKey(&segments[0].Segment), func(found bool, err error) {
		if found || err != nil && (len(segments) == 1 || !mayBeMissing(err)) {
			done(found, err)
			return
		}
		s.findAny(segments[1:], done)
	})
}

// verify reads the marker. It follows work whose result counts only in the right store.
func (k *marker) verify(done func(error)) {
	k.m.store.exists(k.key(), func(found bool, err error) {
		if found {
			k.isPresent = true
			k.release(nil)
		} else if err = cmp.Or(err, errUnmarked); mayBeMissing(err) {
			k.isPresent = false
		}
		done(err)
	})
}

// require precedes such work, and writes the marker if that is safe. It trusts the last read, so
// done may run before require returns.
func (k *marker) require(done func(error)) {
	switch {
	case k.isPresent:
		done(nil)
	case k.m.now() < k.retryAt:
		done(errUnmarked)
	default:
		if k.waiting = append(k.waiting, done); !k.adopting {
			k.adopting = true
			k.verify(k.adopt)
		}
	}
}

// onMissing makes an idle broker report a wrong store. Before the cluster's first copy it does
// nothing, because each broker would mark its own store, however wrong.
func (k *marker) onMissing() {
	hasCopies := func(t *partition) bool { return len(t.cachedView.spans) > 0 }
	if !k.adopting && (k.mayHaveLostMount() || slices.ContainsFunc(k.m.partitions, hasCopies)) {
		k.require(func(error) {})
	}
}

// adopt tries the segments that the broker knows first, which spares it the other shards.
// Without s3:ListBucket, S3 denies the read of a missing key, so a denied marker may be missing.
func (k *marker) adopt(err error) {
	if !mayBeMissing(err) {
		k.end(err)
		return
	}
	k.writeIfFound(k.witnesses(), func() {
		k.syncFrom(0, func() {
			switch all := k.witnesses(); {
			case len(all) > 0:
				k.writeIfFound(all, func() { k.reject(all) })
			case k.mayHaveLostMount(), slices.ContainsFunc(k.m.shards, isDeletingFromMarked):
				k.writeIfClaimed()
			default:
				k.write()
			}
		})
	})
}

// mayHaveLostMount reports whether this process has used a directory as the right store. A bucket
// cannot turn into another one while the broker runs.
func (k *marker) mayHaveLostMount() bool { return k.m.cfg.IsDirectory && k.m.claims.wasListed }

// isDeletingFromMarked reports whether a deletion may have left objects in a marked store.
func isDeletingFromMarked(s *shard) bool {
	for _, seg := range s.table.segments { // order: any
		if seg.State == remotelog.DeleteStarted && !seg.swept {
			return s.table.isMarked
		}
	}
	return false
}

// writeIfClaimed decides for a broker that has used the right store, or whose cluster is deleting
// its last segments. That store need not have a segment. But it has claims, which are too young to
// expire.
func (k *marker) writeIfClaimed() {
	k.m.store.listClaims(k.m.claims.prefix(), nil, func(claims []disk.Object, err error) {
		switch {
		case err != nil:
			k.end(err)
		case len(claims) > 0:
			k.write()
		default:
			k.reject(nil)
		}
	})
}

func mayBeMissing(err error) bool {
	return errors.Is(err, errUnmarked) || errors.Is(err, disk.ErrStoreRejected)
}

// syncFrom reads the partitions of the metadata topic from an index on.
func (k *marker) syncFrom(index int32, done func()) {
	switch topic := k.m.needs.Image().Topic(k.m.needs.MetadataTopic); {
	case topic == nil:
		k.end(errNoTopic)
	case int(index) >= len(topic.Partitions):
		done()
	default:
		k.m.shardAt(index).sync(func() { k.syncFrom(index+1, done) })
	}
}

// witnesses returns the last segments of some partitions that the right store must have.
func (k *marker) witnesses() (all []*segment) {
	for _, shard := range k.m.shards {
		for _, key := range shard.table.keys() {
			limit := min(len(all)+2, maxWitnesses)
			for _, s := range slices.Backward(shard.table.logs[key].segments) {
				if len(all) == limit {
					break
				}
				if s.State == remotelog.CopyFinished {
					all = append(all, s)
				}
			}
		}
	}
	return all
}

func (k *marker) writeIfFound(segments []*segment, otherwise func()) {
	k.m.store.findAny(segments, func(found bool, err error) {
		switch {
		case err != nil:
			k.end(err)
		case found:
			k.write()
		default:
			otherwise()
		}
	})
}

func (k *marker) write() {
	content := fmt.Appendf(nil, "cluster.id=%s\n", k.m.cfg.ClusterID)
	k.m.store.put(k.key(), disk.Body{Bytes: content}, func(err error) {
		k.isPresent = err == nil
		k.end(err)
	})
}

// reject reads the marker again, because another broker may have just written it.
func (k *marker) reject(missing []*segment) {
	lacks := fmt.Sprintf("the marker %q", k.key())
	if len(missing) > 0 {
		key := k.m.cfg.Layout.LogKey(&missing[0].Segment)
		lacks += fmt.Sprintf(" and remote segments such as %q", key)
	}
	k.verify(func(err error) {
		if errors.Is(err, errUnmarked) {
			k.retryAt = k.m.now().Add(k.m.cfg.TaskInterval)
			k.m.emit(event.RemoteStoreUnmarked, lacks)
		}
		k.end(err)
	})
}

// isWrongStore reports whether the broker has rejected its store, and not found the marker since.
func (k *marker) isWrongStore() bool { return k.retryAt > 0 }

func (k *marker) end(err error) {
	k.adopting = false
	k.release(err)
}

func (k *marker) release(err error) {
	waiting := k.waiting
	if k.waiting = nil; err == nil {
		k.retryAt = 0
	}
	for _, done := range waiting {
		done(err)
	}
}
