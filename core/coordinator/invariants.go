package coordinator

import "github.com/lockstep/lockstep/core/invariant"

// assert stops the broker unless ok. The text is a constant, so a call allocates nothing.
func (s *Shard) assert(ok bool, broken string) {
	if !ok {
		invariant.Check(false, "coordinator of %s in epoch %d: %s", s.partition.ID(), s.epoch, broken)
	}
}

// checkLeads runs before the shard appends or responds. It asks the replica, not the shard.
func (s *Shard) checkLeads() {
	s.assert(s.partition.IsLeader() && s.partition.LeaderEpoch() == s.epoch,
		"the shard has outlived its leader epoch")
}

// checkAppend runs before the shard appends what its machine has decided.
func (s *Shard) checkAppend() {
	s.checkLeads()
	s.assert(s.loaded, "the machine decides before it has replayed the log")
}

// checkAnswer runs before a response that rests on the records below an offset.
func (s *Shard) checkAnswer(offset int64) {
	s.checkLeads()
	s.assert(offset <= s.partition.Log().HighWatermark(), "a response precedes the commit")
}
