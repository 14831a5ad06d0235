package metadata

// RecoveryEpochs is how many leader epochs and partition epochs a recovery of the quorum skips. The
// lost end of the metadata log may have handed some out, and partition logs still hold them.
const RecoveryEpochs = 1_000_000

// WasRecoveredSince reports whether the quorum was recovered after a leader epoch of the partition.
// Changes to the partition from that time may be lost.
func (p *Partition) WasRecoveredSince(leaderEpoch int32) bool {
	return p.LeaderEpoch-leaderEpoch >= RecoveryEpochs/2
}
