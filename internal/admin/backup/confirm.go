package backup

import (
	"fmt"

	"github.com/lockstep/lockstep/core/record"
)

// confirmed returns the batches of a response that a copy may take, or an error if their offsets or
// leader epochs are corrupt. The CRC covers neither.
//
// It holds back a last batch that follows a gap or begins an epoch. The next response begins
// with that batch, and its successor there confirms or contradicts it.
func confirmed(batches []byte) ([]byte, error) {
	var previous record.Batch
	valid := 0
	for rest := batches; len(rest) > 0; {
		b, after, err := record.Parse(rest)
		if err == record.ErrShort {
			break
		}
		if err != nil {
			return batches, nil // the copy reports it
		}
		pos, isDoubtful := len(batches)-len(rest), false
		if previous != nil {
			epoch, hasGap := b.LeaderEpoch(), b.BaseOffset() > previous.NextOffset()
			if b.BaseOffset() < previous.NextOffset() || epoch != -1 && epoch < previous.LeaderEpoch() {
				return nil, fmt.Errorf("the leader's batch at offset %d, or the next one, is corrupt",
					previous.BaseOffset())
			}
			isDoubtful = hasGap || epoch != previous.LeaderEpoch()
		}
		if valid = pos; !isDoubtful {
			valid += len(b)
		}
		previous, rest = b, after
	}
	return batches[:valid], nil
}
