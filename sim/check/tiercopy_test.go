package check

import (
	"slices"
	"testing"

	"github.com/lockstep/lockstep/internal/format/remotelog"
)

var layouts = map[string]remotelog.Layout{
	"local": remotelog.LocalLayout(), "aiven": remotelog.AivenLayout("sim/", 64),
}

func TestCopyHasTheLeadersBytesAndWhatFollowsFromThem(t *testing.T) {
	for words, spoil := range map[string]func(x *tieredFake, u *upload){
		"":                            func(*tieredFake, *upload) {},
		"has a corrupt batch":         func(_ *tieredFake, u *upload) { u.log[len(u.log)-1]++ },
		"at offset 3 that no leader":  func(x *tieredFake, u *upload) { u.log = slices.Concat(x.batches[2], at(0, 3, 41)) },
		"continues at offset 3":       func(x *tieredFake, u *upload) { u.log = x.bytes(3, 5) },
		"ends at offset 4, but at 5":  func(_ *tieredFake, u *upload) { u.End++ },
		"timestamp 40, but 30":        func(_ *tieredFake, u *upload) { u.MaxTimestamp = 30 },
		"an offset index that":        func(_ *tieredFake, u *upload) { u.Offsets = encode(int32(1), int32(7)) },
		"a time index that":           func(_ *tieredFake, u *upload) { u.Times = nil },
		"metadata that has epoch 1":   func(_ *tieredFake, u *upload) { u.Segment.Epochs[0].Epoch = 1 },
		"has epoch -1 for offset 0":   func(_ *tieredFake, u *upload) { u.Indexes.Epochs = []byte("0\n1\n0 2\n") },
		"beyond the segment":          func(_ *tieredFake, u *upload) { u.Indexes.Epochs = []byte("0\n2\n0 0\n1 5\n") },
		"a corrupt producer snapshot": func(_ *tieredFake, u *upload) { u.Producers[3]++ },
	} {
		for name, layout := range layouts {
			t.Run(name+"/"+words, func(t *testing.T) {
				x := sixRecords(t)
				x.layout = layout
				x.copy(0, 2)
				u := x.prepare(2, 4)
				spoil(x, u)
				if x.finish(u); words == "" {
					x.silent()
				} else {
					x.fires("I40", "P13", "remote segment orders-2@2", words)
				}
			})
		}
	}
}

// withOpenTransaction is the upload of the first two offsets of abortedAtThree.
func (x *tieredFake) withOpenTransaction() *upload {
	u := x.prepare(0, 2)
	u.Producers = snapshot(1, snapshotEntry(0, 1, -1, 1))
	return u
}

func TestCopyIsComparedWithAReplayOfTheSegmentsBeforeIt(t *testing.T) {
	abortedFrom := func(first int64) []byte { return encode(int16(0), int64(70), first, int64(3), int64(4)) }
	second := snapshotEntry(1, 2, 0, -1)
	for words, spoil := range map[string]func(u *upload){
		"":                        func(*upload) {},
		"index that lacks":        func(u *upload) { u.Transactions = nil },
		"but the log has the ab":  func(u *upload) { u.Transactions = abortedFrom(2) },
		"its metadata denies":     func(u *upload) { u.NoTxnIndex = true },
		"lacks the state":         func(u *upload) { u.Producers = snapshot(0) },
		"for the last batches (o": func(u *upload) { u.Producers = snapshot(1, second) },
	} {
		t.Run(words, func(t *testing.T) {
			x := abortedAtThree(t)
			x.finish(x.withOpenTransaction())
			u := x.prepare(2, 4)
			u.Transactions, u.Producers = abortedFrom(1), snapshot(2, snapshotEntry(0, 1, 0, -1), second)
			spoil(u)
			if x.finish(u); words == "" {
				x.silent()
			} else {
				x.fires("I40", "P13", words)
			}
		})
	}
}

func TestCopyBeyondTheLastStableOffsetFires(t *testing.T) {
	x := sixRecords(t)
	x.add(at(0, 6, 70))
	x.copy(4, 7)
	x.fires("I40", "P13", "ends at 7, beyond the last stable offset 6")
}

func TestObjectsAreWrittenBetweenTheTwoRecords(t *testing.T) {
	x := sixRecords(t)
	x.put(x.prepare(0, 2))
	x.fires("I40", "P13", "belongs to no segment")

	x = sixRecords(t)
	u := x.prepare(0, 2)
	x.record(u, remotelog.CopyStarted)
	x.s.ObjectWritten(1, x.layout.LogKey(&u.Segment), u.log, x.now)
	x.record(u, remotelog.CopyFinished)
	x.fires("I40", "P13", "has no .index object")

	x = sixRecords(t)
	u = x.copy(0, 2)
	x.put(u) // a late retry
	x.silent()
	u.Times = nil
	x.put(u)
	x.fires("I40", "P13", "the .timeindex object", "changed after the copy had finished")
}

func TestMalformedRemoteMetadataFires(t *testing.T) {
	x := sixRecords(t)
	x.appendMetadata([]byte{1, 0, 0, 9})
	x.fires("I40", "P13", "__remote_log_metadata-0@0 cannot be decoded")
}
