package check

import (
	"testing"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/internal/format/remotelog"
)

func TestSegmentGoesOnlyAfterTheLogStartIsCheckpointed(t *testing.T) {
	for name, c := range map[string]struct{ start, checkpoint int64 }{
		"KAFKA-15352": {0, 0}, "KAFKA-16146": {2, 0}, "half of it": {1, 1}, "": {2, 2},
	} {
		t.Run(name, func(t *testing.T) {
			x, first, _ := offloaded(t)
			x.s.Deleted(orders, c.start)
			x.started(1, c.start)
			x.checkpoint(c.checkpoint)
			if x.remove(first); name == "" {
				x.silent()
			} else {
				x.fires("I41", "P13", "loses its last remote copy with remote segment orders-2@0")
			}
		})
	}
}

func TestSegmentMayGoIfOthersHaveItsRecords(t *testing.T) {
	x, first, second := offloaded(t)
	x.copy(0, 3)
	x.remove(first)
	x.silent()
	x.remove(second)
	x.fires("I41", "P13", "record orders-2@3")
}

func TestObjectsGoOnlyAfterTheirRecord(t *testing.T) {
	x := sixRecords(t)
	u := x.prepare(0, 2)
	x.record(u, remotelog.CopyStarted)
	x.put(u)
	x.write(u, remotelog.DeleteStarted)
	x.deleteObjects(u)
	x.fires("I41", "P13", "was deleted in the state COPY_SEGMENT_STARTED")
}

func (x *tieredFake) deleteTopic() {
	img := x.image(1, 0, 0, 1, 2)
	x.must(img.Apply(&metadata.RemoveTopicRecord{TopicID: ordersID}))
	x.applied(img)
}

func TestSegmentsGoWithTheirTopic(t *testing.T) {
	x, first, _ := offloaded(t)
	x.deleteTopic()
	x.remove(first)
	x.silent()
}

func TestDisablingDoesNotForfeitLaterCopies(t *testing.T) {
	x := sixRecords(t)
	x.configure("remote.storage.enable", "false")
	x.configure("remote.storage.enable", "true")
	x.remove(x.copy(0, 2))
	x.fires("I41", "P13", "record orders-2@0")
}
