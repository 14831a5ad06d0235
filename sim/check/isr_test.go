package check

import (
	"testing"

	"github.com/lockstep/lockstep/core/metadata"
)

// adding is an image in which broker 3 is to get a replica, or has got it.
func (f *fake) adding(partitionEpoch int32, adding []int32, isr ...int32) *metadata.Image {
	img := f.image(1, 0, partitionEpoch, isr...)
	change := metadata.NewPartitionChange(ordersID, orders.Index)
	change.AddingReplicas = adding
	f.must(img.Apply(change))
	return img
}

func TestAReassignmentEndsWithTheNewReplicaInSync(t *testing.T) {
	f := cluster(t, safe)
	f.changed(f.adding(1, []int32{3}, 1, 2))
	f.changed(f.adding(2, []int32{}, 1, 2, 3))
	f.silent()
	f.changed(f.adding(3, []int32{3}, 1, 2))
	back := f.adding(4, []int32{}, 1, 2)
	change := metadata.NewPartitionChange(ordersID, orders.Index)
	change.RemovingReplicas = []int32{3}
	f.must(back.Apply(change))
	f.changed(back)
	f.silent()
	f.changed(f.adding(5, []int32{3}, 1, 2))
	f.changed(f.adding(6, []int32{}, 1, 2))
	f.fires("I6", "P3", "ended the reassignment of orders-2, though broker 3, which gets a replica, is not in the ISR")
}

func TestANewControllerAnswersOnlyForCommittedReassignments(t *testing.T) {
	for _, committed := range [][]int32{{}, {3}} {
		f := quorumOf(t)
		f.changed(f.adding(1, []int32{3}, 1, 2))
		f.images[1] = f.adding(1, committed, 1, 2)
		f.activate(1, 1)
		f.changed(f.adding(2, []int32{}, 1, 2))
		if len(committed) == 0 {
			f.silent()
		} else {
			f.fires("I6", "P3", "ended the reassignment of orders-2")
		}
	}
}

func TestAReassignmentToFewerReplicasEndsWithAllOfThemInSync(t *testing.T) {
	for _, stays := range []int32{2, 3} {
		f := cluster(t, safe)
		f.images[1] = f.image(1, 0, 1, 1, 2)
		fewer := f.image(1, 0, 1, 1, 2)
		change := metadata.NewPartitionChange(ordersID, orders.Index)
		change.Replicas, change.Directories = []int32{1, stays}, make([][16]byte, 2)
		if stays == 3 {
			change.Isr = []int32{1}
		}
		f.must(fewer.Apply(change))
		if f.changed(fewer); stays == 2 {
			f.silent()
		} else {
			f.fires("I6", "P3", "from [1 2 3] to [1 3], though broker 3 is not in the ISR")
		}
	}
}
