package check

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"
	"testing"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/internal/format/remotelog"
)

var remoteMetadata = event.Partition{Topic: remoteMetadataTopic}

// tieredFake is a fake cluster with tiered storage. Broker 1 leads orders and the metadata topic. The
// records and objects are those of internal/format/remotelog, which the checkers decode on their own.
type tieredFake struct {
	*fake
	layout  remotelog.Layout
	batches []record.Batch // of orders, one record each
	configs map[string]string
	nextID  byte
}

// newTiered has the replicas 1 and 2. Replica 3 is empty, and not in the ISR.
func newTiered(t *testing.T, configs ...string) *tieredFake {
	x := &tieredFake{fake: newFake(t, safe), layout: remotelog.LocalLayout(), configs: map[string]string{}}
	x.s.ExpectTiering()
	x.open(1, 2, 3)
	x.elect(1, 0, 1, 2)
	x.configure(append([]string{"remote.storage.enable", "true"}, configs...)...)
	x.logs[1][remoteMetadata] = &fakeLog{stable: none}
	x.emit(1, event.Event{Kind: event.Recovered, Partition: remoteMetadata})
	x.emit(1, event.Event{Kind: event.BecameLeader, Partition: remoteMetadata})
	return x
}

// sixRecords has the timestamps 10 to 60, and segments that begin at 0, 2 and 4.
func sixRecords(t *testing.T, configs ...string) *tieredFake {
	x := newTiered(t, configs...)
	for i := range int64(6) {
		x.add(at(0, i, 10*(i+1)))
	}
	x.commit(0, 6, 1, 2)
	x.roll(1, 0, 2, 4)
	x.roll(2, 0, 2, 4)
	return x
}

// abortedAtThree has a transaction of producer 70 from offset 1 to its abort marker at 3, and a
// committed one at 4 and 5.
func abortedAtThree(t *testing.T) *tieredFake {
	x := newTiered(t)
	inTxn := func(offset int64, sequence int32) {
		b := record.NewBuilder(nil, record.BatchOptions{
			BaseOffset: offset, ProducerID: 70, BaseSequence: sequence, BaseTimestamp: 1, Transactional: true,
		})
		b.Append(1, nil, []byte("v"))
		x.add(b.Build())
	}
	mark := func(offset int64, commit bool) {
		m := record.BuildMarker(70, 0, record.Marker{Commit: commit}, 1)
		m.SetBaseOffset(offset)
		m.SetLeaderEpoch(0)
		x.add(m)
	}
	x.add(at(0, 0, 1))
	inTxn(1, 0)
	inTxn(2, 1)
	mark(3, false)
	inTxn(4, 2)
	mark(5, true)
	x.commit(0, 6, 1, 2)
	return x
}

func (x *tieredFake) add(b record.Batch) {
	x.batches = append(x.batches, b)
	x.append(b, 1, 2)
}

// configure changes configs of orders, given as keys and values.
func (x *tieredFake) configure(pairs ...string) {
	for pair := range slices.Chunk(pairs, 2) {
		x.configs[pair[0]] = pair[1]
	}
	img := x.image(1, 0, 0, 1, 2)
	for key, value := range x.configs {
		x.must(img.Apply(&metadata.ConfigRecord{
			ResourceType: metadata.ResourceTopic, ResourceName: orders.Topic, Name: key, Value: &value,
		}))
	}
	x.applied(img)
}

func (x *tieredFake) bytes(from, to int64) (all []byte) {
	for _, b := range x.batches[from:to] {
		all = append(all, b...)
	}
	return all
}

// roll gives a broker segment files that begin at these offsets.
func (x *tieredFake) roll(node int32, bases ...int64) {
	for _, name := range x.Files(node, ordersID, orders.String()+"/") {
		delete(x.disks[node], name)
	}
	for i, base := range bases {
		end := x.logs[node][orders].end
		if i+1 < len(bases) {
			end = bases[i+1]
		}
		x.disks[node][fmt.Sprintf("%s/%020d.log", orders, base)] = x.bytes(base, end)
	}
}

// keepLocally applies local retention: the broker keeps the segments that begin at these offsets.
func (x *tieredFake) keepLocally(node int32, bases ...int64) {
	x.roll(node, bases...)
	x.logs[node][orders].local = bases[0]
	x.emit(node, event.Event{Kind: event.LocalStartMoved, Partition: orders, Offset: bases[0]})
	x.turn()
}

// reopen kills a broker, and starts it with a log start offset.
func (x *tieredFake) reopen(node int32, start int64) {
	log := x.logs[node][orders]
	x.s.Crashed(node, false, x.now)
	x.s.Restarted(node, x.now)
	x.emit(node, event.Event{Kind: event.NodeStarting})
	log.start = start
	x.emit(node, event.Event{Kind: event.Recovered, Partition: orders, Offset: log.end})
	x.turn()
}

// restore has replica 3 continue at an offset.
func (x *tieredFake) restore(end int64, epochs []storage.EpochEntry) {
	x.logs[3][orders] = &fakeLog{local: end, hw: end, end: end, epochs: epochs, stable: none}
	x.emit(3, event.Event{Kind: event.Truncated, Partition: orders, Offset: end})
	x.emit(3, event.Event{Kind: event.LogStartMoved, Partition: orders, Note: "emptied"})
	x.emit(3, event.Event{Kind: event.RemoteStateRestored, Partition: orders, Offset: end})
	x.turn()
}

func (x *tieredFake) checkpoint(start int64) {
	x.disks[1]["log-start-offset-checkpoint"] = fmt.Appendf(nil, "0\n1\norders 2 %d\n", start)
}

// upload is a segment with the contents of its objects.
type upload struct {
	remotelog.Segment
	remotelog.Indexes
	log []byte
}

// prepare returns a correct upload of a range without producers.
func (x *tieredFake) prepare(from, to int64) *upload {
	x.nextID++
	u := &upload{log: x.bytes(from, to)}
	latest := slices.MaxFunc(x.batches[from:to], func(a, b record.Batch) int {
		return int(a.MaxTimestamp() - b.MaxTimestamp())
	})
	u.Segment = remotelog.Segment{
		Partition: remotelog.Partition{Topic: orders.Topic, TopicID: ordersID, Index: orders.Index},
		ID:        [16]byte{x.nextID}, Start: from, End: to - 1, Broker: 1, Size: int32(len(u.log)),
		MaxTimestamp: latest.MaxTimestamp(), Epochs: []remotelog.Epoch{{Start: from}},
	}
	u.Times = encode(latest.MaxTimestamp(), int32(latest.LastOffset()-from))
	u.Producers, u.Indexes.Epochs = snapshot(0), []byte("0\n1\n0 0\n")
	return u
}

func encode(fields ...any) (b []byte) {
	for _, field := range fields {
		b, _ = binary.Append(b, binary.BigEndian, field)
	}
	return b
}

// snapshot is a producer snapshot with so many entries.
func snapshot(count int32, entries ...[]byte) []byte {
	body := append(encode(count), slices.Concat(entries...)...)
	return append(encode(int16(1), crc32.Checksum(body, crc32.MakeTable(crc32.Castagnoli))), body...)
}

// snapshotEntry is a batch of producer 70.
func snapshotEntry(sequence int32, offset int64, coordinatorEpoch int32, txnFirst int64) []byte {
	return encode(int64(70), int16(0), sequence, offset, int32(0), int64(1), coordinatorEpoch, txnFirst)
}

func (x *tieredFake) appendMetadata(value []byte) {
	log := x.logs[1][remoteMetadata]
	x.appendTo(1, remoteMetadata, produce(0, log.end, -1, -1, -1, value))
}

// write appends a record about a segment, but does not commit it.
func (x *tieredFake) write(u *upload, state remotelog.State) {
	r := remotelog.Record{Type: remotelog.UpdateRecord, Segment: u.Segment}
	if r.Segment.State = state; state == remotelog.CopyStarted {
		r.Type = remotelog.SegmentRecord
	}
	x.appendMetadata(r.Marshal())
}

// record commits records about a segment.
func (x *tieredFake) record(u *upload, states ...remotelog.State) {
	for _, state := range states {
		x.write(u, state)
		log := x.logs[1][remoteMetadata]
		log.hw = log.end
		x.emit(1, event.Event{Kind: event.HighWatermark, Partition: remoteMetadata, Offset: log.hw})
		x.turn()
	}
}

func (x *tieredFake) put(u *upload) {
	x.s.ObjectWritten(1, x.layout.LogKey(&u.Segment), u.log, x.now)
	for _, o := range x.layout.Uploads(&u.Segment, &u.Indexes) {
		x.s.ObjectWritten(1, o.Key, o.Bytes, x.now)
	}
}

func (x *tieredFake) deleteObjects(u *upload) {
	for _, key := range x.layout.Keys(&u.Segment) {
		x.s.ObjectDeleted(1, key, x.now)
	}
}

// finish makes a whole copy.
func (x *tieredFake) finish(u *upload) *upload {
	x.record(u, remotelog.CopyStarted)
	x.put(u)
	x.record(u, remotelog.CopyFinished)
	return u
}

func (x *tieredFake) copy(from, to int64) *upload { return x.finish(x.prepare(from, to)) }

// remove makes a whole deletion.
func (x *tieredFake) remove(u *upload) {
	x.record(u, remotelog.DeleteStarted)
	x.deleteObjects(u)
	x.record(u, remotelog.DeleteFinished)
}

// offloaded is sixRecords with the offsets below 4 only in the remote tier.
func offloaded(t *testing.T, configs ...string) (x *tieredFake, first, second *upload) {
	x = sixRecords(t, configs...)
	first, second = x.copy(0, 2), x.copy(2, 4)
	x.keepLocally(1, 4)
	x.keepLocally(2, 4)
	x.silent()
	return x, first, second
}
