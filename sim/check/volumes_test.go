package check

import (
	"testing"

	"github.com/lockstep/lockstep/core/event"
)

func every(event.Partition) bool { return true }

func nowhere(event.Partition) bool { return false }

// unmount has a killed node start without its volume, and returns what is on it.
func (f *fake) unmount(id int32) (volume map[string][]byte) {
	f.crash(id, false, 3)
	volume, f.disks[id] = f.disks[id], map[string][]byte{}
	f.s.Unmounted(id, every, f.now)
	f.restart(id, 0)
	return volume
}

// remount gives it back.
func (f *fake) remount(id int32, volume map[string][]byte) {
	f.crash(id, false, 0)
	f.disks[id] = volume
	f.s.Mounted(id, nowhere, f.now)
}

func TestVolumeThatComesBackHasWhatItHad(t *testing.T) {
	f := cluster(t, safe)
	volume := f.unmount(2)
	f.silent()
	f.remount(2, volume)
	f.restart(2, 3, firstEpoch)
	f.elect(2, 1, 1, 2, 3)
	f.silent()
}

func TestLogsLostFromAVolumeThatComesBackFire(t *testing.T) {
	f := cluster(t, safe)
	f.remount(2, f.unmount(2))
	f.cutFile(2, 1)
	f.restart(2, 1, firstEpoch)
	f.fires("I13", "P8", "below 3 was written before it was killed")
}

// No loss is excused by a volume that is away: with a lost disk, two of which are as many as min.insync.replicas, this would be one.
func TestLeaderWithoutItsVolumeFires(t *testing.T) {
	f := cluster(t, safe)
	f.unmount(2)
	f.unmount(3)
	f.elect(2, 1, 2, 3)
	f.fires("I1", "P1", "is missing from leader 2's log", "restarted without the volume that holds it")
}
