package check

import (
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/sim/internal/logmodel"

	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/sim/internal/coordlog"
	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// internalLog is a partition of an internal topic with one replica at a time.
type internalLog struct {
	*fake
	id      event.Partition
	leader  int32 // also its epoch
	batches []record.Batch
	dump    []coordinator.Replayed
}

func newInternalLog(t *testing.T, topic string) *internalLog {
	l := &internalLog{fake: cluster(t, safe), id: event.Partition{Topic: topic}}
	l.s.model.Inspector = l
	l.failOver(0)
	return l
}

func (l *internalLog) DumpCoordinator(int32, event.Partition) ([]coordinator.Replayed, bool) {
	return l.dump, true
}

func (l *internalLog) send(kind event.Kind, offset int64) {
	l.emit(l.leader, event.Event{Kind: kind, Partition: l.id, Epoch: l.leader, Offset: offset})
}

func (l *internalLog) end() int64 {
	if len(l.batches) == 0 {
		return 0
	}
	return l.batches[len(l.batches)-1].NextOffset()
}

// failOver elects the next broker, which has only the first n batches.
func (l *internalLog) failOver(n int) {
	l.leader, l.batches = l.leader+1, l.batches[:n]
	l.logs[l.leader][l.id] = &fakeLog{stable: none}
	for _, b := range l.batches {
		l.appendTo(l.leader, l.id, b)
	}
	l.send(event.BecameLeader, l.end())
}

// write appends and commits a batch.
func (l *internalLog) write(records ...coordinator.Record) {
	b := record.NewBuilder(nil, record.BatchOptions{
		BaseOffset: l.end(), LeaderEpoch: l.leader, ProducerID: -1, BaseTimestamp: 1,
	})
	for _, r := range records {
		b.Append(1, r.Key, r.Value)
	}
	l.batches = append(l.batches, b.Build())
	l.appendTo(l.leader, l.id, l.batches[len(l.batches)-1])
	l.send(event.HighWatermark, l.end())
}

// reports checks what I28 to I31 have found since the last call; empty: nothing. The checkers of
// replication are not served by this log.
func (l *internalLog) reports(want string) {
	l.t.Helper()
	found := slices.DeleteFunc(l.s.found, func(v Violation) bool {
		return !slices.Contains([]string{"I28", "I29", "I30", "I31"}, v.Checker)
	})
	l.s.found = nil
	wants(l.t, found, want)
}

// response is to a request that is sent after everything so far.
func (l *internalLog) response(broker int32) *GroupResponse {
	l.now += 2e6
	return l.s.GroupResponse("g0", l.id, broker, l.now-1e6, l.now)
}

func groupKey(version int16, names ...string) []byte {
	key := kbin.AppendString(kbin.AppendInt16(nil, version), "g0")
	for _, name := range names {
		key = kbin.AppendString(key, name)
	}
	return key
}

func deleted(r coordinator.Record) coordinator.Record { return coordinator.Record{Key: r.Key} }

func epochOf(version int16, epoch int32) coordinator.Record {
	return coordinator.Record{Key: groupKey(version), Value: append(kbin.AppendInt32([]byte{0, 0}, epoch), 0)}
}

func groupEpoch(epoch int32) coordinator.Record { return epochOf(3, epoch) }

func memberOf(id string) coordinator.Record {
	v := kbin.AppendCompactString([]byte{0, 0, 0, 0, 1, 1, 2}, orders.Topic)
	return coordinator.Record{Key: groupKey(5, id), Value: append(v, 0, 0, 0, 0, 0, 0, 0)}
}

func appendOrders(v []byte, partitions []int32) []byte {
	v = kbin.AppendCompactArrayLen(append(append(v, 2), ordersID[:]...), len(partitions))
	for _, p := range partitions {
		v = kbin.AppendInt32(v, p)
	}
	return append(v, 0)
}

func targetOf(id string, partitions ...int32) coordinator.Record {
	return coordinator.Record{Key: groupKey(7, id), Value: append(appendOrders([]byte{0, 0}, partitions), 0)}
}

func currentOf(id string, epoch int32, partitions ...int32) coordinator.Record {
	v := append(kbin.AppendInt32([]byte{0, 0}, epoch), 0, 0, 0, 0, 0)
	return coordinator.Record{Key: groupKey(8, id), Value: append(appendOrders(v, partitions), 1, 0)}
}

func offsetOf(p event.Partition, offset int64, metadata string) coordinator.Record {
	k := kmsg.OffsetCommitKey{Version: 1, Group: "g0", Topic: p.Topic, Partition: p.Index}
	v := kmsg.OffsetCommitValue{Version: 3, Offset: offset, Metadata: metadata, CommitTimestamp: 1}
	return coordinator.Record{Key: k.AppendTo(nil), Value: v.AppendTo(nil)}
}

func classicOf(generation int32) coordinator.Record {
	v := kmsg.GroupMetadataValue{Version: 3, ProtocolType: "consumer", Generation: generation}
	return coordinator.Record{Key: groupKey(2), Value: v.AppendTo(nil)}
}

// consumerGroup has member a with all three partitions in epoch 2, and an offset.
func consumerGroup(t *testing.T) *internalLog {
	l := newInternalLog(t, offsetsHome.Topic)
	l.write(memberOf("a"), groupEpoch(2), targetOf("a", 0, 1, 2), epochOf(6, 2), currentOf("a", 2, 0, 1, 2))
	l.write(offsetOf(orders, 7, "m"))
	l.reports("")
	return l
}

func TestCommittedGroupRecordsKeepTheirInvariants(t *testing.T) {
	type records = []coordinator.Record
	leaves := records{deleted(currentOf("a", 0)), deleted(targetOf("a")), deleted(memberOf("a"))}
	joins := records{memberOf("b"), groupEpoch(3), targetOf("a", 0, 1), targetOf("b", 2), epochOf(6, 3)}
	for want, batch := range map[string]records{
		"":                             append(joins, currentOf("b", 3)),
		"orders-2 has two owners":      append(joins, currentOf("b", 3, 2)),
		"group epoch went back":        {groupEpoch(1)},
		"assignment epoch went from 2": {epochOf(6, 3)},
		"a went back from epoch 2":     {currentOf("a", 1, 0)},
		"beyond the assignment epoch":  {currentOf("a", 3, 0)},
		"not in its target":            {currentOf("a", 2, 3)},
		"orders-2 is assigned to 0":    {groupEpoch(3), targetOf("a", 0, 1), epochOf(6, 3)},
		"the group epoch is still 2":   leaves,
		"assignment stays the latest":  append(leaves, groupEpoch(3)),
		"though a reads the topic":     {deleted(offsetOf(orders, 0, ""))},
	} {
		l := consumerGroup(t)
		l.write(batch...)
		l.reports(want)
	}
}

func TestResponsesAreTheLatestCommittedRecords(t *testing.T) {
	l := consumerGroup(t)
	all := []coordlog.Unit{{Name: "orders"}, {Name: "orders", Index: 1}, {Name: "orders", Index: 2}}
	l.response(1).Assignment("a", 2, all)
	l.response(1).Offset(orders, 7, "m")
	l.reports("")
	l.response(1).Assignment("a", 2, all[:2])
	l.reports("which matches no committed record")
	l.response(1).Epoch("a", 3)
	l.reports("a is in epoch 3")
	l.response(1).Deleted()
	l.reports("it is deleted")
	l.response(1).Unused()
	l.reports("it has no members")
	l.response(1).InUse("an offset")
	l.reports("while a member used it")
	l.response(1).ShareStart(ordersID, 0, 5)
	l.reports("start offset in partition 0 is 5")
	early := l.response(1)
	l.write(offsetOf(orders, 8, "n"))
	early.Offset(orders, 7, "m")
	l.reports("")
	l.response(1).Offset(orders, 7, "m")
	l.reports("had replaced before the request")
	l.failOver(3)
	l.response(1).Offset(orders, 7, "m") // it is deposed
	l.reports("")
}

func TestLoadedCoordinatorHasWhatItsLogSays(t *testing.T) {
	for want, dump := range map[string][]coordinator.Record{
		"":                         {offsetOf(orders, 8, "n"), classicOf(0)},
		"is absent, but its log":   nil,
		"the offset of orders-2":   {offsetOf(orders, 7, "m")},
		"but its log gives absent": {offsetOf(orders, 8, "n"), memberOf("a")},
	} {
		l := newInternalLog(t, offsetsHome.Topic)
		l.write(offsetOf(orders, 7, "m"))
		l.write(offsetOf(orders, 8, "n"))
		l.failOver(2)
		for _, r := range dump {
			l.dump = append(l.dump, coordinator.Replayed{Record: r, ProducerID: -1})
		}
		l.send(event.CoordinatorLoaded, l.end())
		l.reports(want)
	}
}

func TestGenerationIsUsedAgainOnlyAfterTheGroupWasDeleted(t *testing.T) {
	l := newInternalLog(t, offsetsHome.Topic)
	g := NewGroups(l.s, []event.Partition{orders})
	g.Add("g0", l.id, GroupKind{})
	l.write(classicOf(1))
	wants(t, g.Owns(0, 1, "a", []int{0}, l.now, l.now+1), "")
	wants(t, g.Owns(0, 1, "b", []int{0}, l.now, l.now+1), "has two owners")
	before := l.now
	l.write(deleted(classicOf(0)))
	l.write(classicOf(1))
	wants(t, g.Owns(0, 1, "c", []int{0}, l.now, l.now+1), "")
	wants(t, g.Owns(0, 1, "a", []int{0}, before, l.now+1), "") // a late response
	wants(t, g.Owns(0, 1, "d", []int{0}, l.now, l.now+1), "has two owners")
}

func TestLossExcusesOnlyTheCommitsThatWereLost(t *testing.T) {
	l := newInternalLog(t, offsetsHome.Topic)
	partitions := []event.Partition{{Topic: orders.Topic}, orders}
	g := NewGroups(l.s, partitions)
	g.Add("g0", l.id, GroupKind{})
	for i, p := range partitions {
		c := g.Sent(0, i, 5, 1, "a", 1, l.now)
		l.write(offsetOf(p, 5, c.Metadata))
		wants(t, g.Answered(0, c, Acknowledged, l.now), "")
	}
	l.failOver(1)
	wants(t, g.Fetched(0, 1, -1, "", true, l.now, l.now+1), "")
	wants(t, g.Fetched(0, 0, -1, "", true, l.now, l.now+1), "fetched nothing of orders-0")
}

// shareRecord is a snapshot of orders in state epoch 1, with one offset in a state.
func shareRecord(leaderEpoch int32, start, offset int64, state int8, count int16) coordinator.Record {
	key := kbin.AppendInt32(append(groupKey(0), ordersID[:]...), orders.Index)
	v := kbin.AppendInt64(kbin.AppendInt32([]byte{0, 0, 0, 0, 0, 0, 0, 0, 0, 1}, leaderEpoch), start)
	v = kbin.AppendInt64(kbin.AppendInt64(append(append(v, make([]byte, 16)...), 2), offset), offset)
	return coordinator.Record{Key: key, Value: append(kbin.AppendInt16(append(v, byte(state)), count), 0, 0)}
}

func TestCommittedShareStateNeverGoesBack(t *testing.T) {
	const available, acknowledged = coordlog.Available, coordlog.Acknowledged
	for _, c := range []struct {
		was, is coordinator.Record
		want    string
	}{
		{shareRecord(1, 3, 5, available, 1), shareRecord(2, 4, 5, acknowledged, 2), ""},
		{shareRecord(1, 3, 5, acknowledged, 1), shareRecord(1, 6, 7, available, 1), ""},
		{shareRecord(1, 3, 5, acknowledged, 1), shareRecord(1, 3, 5, available, 2), "which was acknowledged"},
		{shareRecord(1, 3, 5, available, 2), shareRecord(1, 3, 6, available, 1), "with delivery count 0"},
		{shareRecord(1, 3, 5, available, 1), shareRecord(1, 2, 5, available, 1), "start offset went back"},
		{shareRecord(2, 3, 5, available, 1), shareRecord(1, 3, 5, available, 1), "leader epoch went back"},
	} {
		l := newInternalLog(t, "__share_group_state")
		l.write(c.was)
		l.write(c.is)
		l.reports(c.want)
	}
}

func TestPruningKeepsTheLastSnapshot(t *testing.T) {
	l := newInternalLog(t, "__share_group_state")
	l.write(shareRecord(1, 3, 5, coordlog.Available, 1))
	l.send(event.LogStartMoved, 1)
	l.send(event.CoordinatorLoaded, 1)
	l.reports("is absent, but the committed records give")
}

func TestLostShareStateExcusesOnlyItsOffsets(t *testing.T) {
	l := newInternalLog(t, "__share_group_state")
	s := NewShares(l.s, []event.Partition{orders}, 5, "")
	s.Follow("g0", false)
	l.write(shareRecord(1, 3, 5, coordlog.Available, 1))
	l.write(shareRecord(1, 3, 5, coordlog.Acknowledged, 2))
	for offset, want := range map[int64]string{2: "", 5: "", 6: "the committed state has it as"} {
		wants(t, s.Delivered("m", 1, 0, offset, 2, 1, 2), "")
		wants(t, s.Acknowledged("m", 0, offset, Accepted, 3, 4), want)
	}
	l.failOver(1)
	for offset, want := range map[int64]string{2: "which was finished", 5: "", 6: "which was finished"} {
		wants(t, s.Delivered("n", 1, 0, offset, 3, 5, 6), want)
	}
}

func TestShareGroupThatReadsCommittedRecordsGetsNoOthers(t *testing.T) {
	f := cluster(t, safe)
	s := NewShares(f.s, []event.Partition{orders}, 5, "")
	s.Follow("g0", true)
	p := f.s.model.Intern(orders)
	at := p.Committed.End
	p.Committed.Batches = append(p.Committed.Batches, int32(len(p.Batches)))
	p.Batches = append(p.Batches, logmodel.Batch{Base: at, Next: at + 1, Transactional: true})
	p.Committed.End++
	if missing := s.Missing(0, at, at+1); missing >= 0 {
		t.Errorf("offset %d of an open transaction is missing", missing)
	}
	found := s.Delivered("m", 1, 0, at, 1, 1, 2)
	if len(found) != 1 || !strings.Contains(found[0].Text, "is not committed") {
		t.Errorf("found %v", found)
	}
}
