package check

import (
	"testing"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
)

func (f *fake) activate(id, epoch int32) {
	f.writer[id] = metadata.NewImage()
	f.emit(id, event.Event{Kind: event.ControllerActive, Peer: -1, Epoch: epoch, Offset: -1})
	f.turn()
}

func TestAControllerIsActiveOnlyWhileItsNodeLeads(t *testing.T) {
	f := quorumOf(t)
	f.activate(1, 1)
	f.raft(1, "resigned", 1)
	delete(f.writer, 1)
	f.raft(1, "unattached", 2)
	f.silent()
	f.activate(1, 1)
	f.fires("I10", "P4", "in which its node does not lead the quorum")

	f = quorumOf(t)
	f.activate(1, 1)
	f.raft(1, "resigned", 1)
	f.raft(1, "unattached", 2)
	f.fires("I10", "P4", "controller 1 is still active")

	f = quorumOf(t)
	f.raft(2, "leader", 2)
	f.activate(2, 2)
	f.fires("I10", "P4", "before its node had committed a record of that epoch")
}
