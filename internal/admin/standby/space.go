package standby

import (
	"fmt"
	"sync/atomic"

	"github.com/lockstep/lockstep/internal/admin/seam"
)

// space keeps appends from filling a disk: a new state, a promotion and retention need some room.
type space struct {
	reserve int64        // bytes; 0: none
	granted atomic.Int64 // bytes that may be appended before the next look at the disks
}

// admit fails if an append would take the reserve of a log directory.
func (s *store) admit(size int64) error {
	if s.space.reserve == 0 || s.space.granted.Add(-size) >= 0 {
		return nil
	}
	granted := s.space.reserve / 4
	for _, i := range s.logDirs() {
		free, err := s.Dirs[i].Free()
		if err != nil {
			return err
		}
		if free-size < s.space.reserve {
			return seam.AsPermanent(fmt.Errorf("log directory %s is full: it has %d MB free, and "+
				"the standby keeps %d MB for a promotion. Add space, or let retention delete more with "+
				"lockstepd standby resume", s.Dirs[i].Path(), free>>20, s.space.reserve>>20))
		}
		granted = min(granted, free-size-s.space.reserve)
	}
	s.space.granted.Store(granted)
	return nil
}

// checkRoom fails at once if a new node has no space for its part of the source's records.
func (n *Node) checkRoom(layout Layout, size int64) error {
	if !n.Config.Broker {
		return nil
	}
	brokers, free := int64(len(layout.Brokers())), int64(0)
	for _, i := range n.logDirs() {
		its, err := n.Dirs[i].Free()
		if err != nil {
			return err
		}
		free += its
	}
	if need := size / brokers * min(brokers, mostReplicas); free < need {
		return seam.AsPermanent(fmt.Errorf("the log directories have %d MB free, and this node's "+
			"part of the source's records takes about %d MB", free>>20, need>>20))
	}
	return nil
}
