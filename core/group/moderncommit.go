package group

import "github.com/twmb/franz-go/pkg/kerr"

// checkCommit implements members. A member that does not speak the classic protocol must use
// version 9 or later, which has the errors for member epochs.
func (c *modernGroup[A, X]) checkCommit(by committer) error {
	if by.generation < 0 && len(c.members) == 0 {
		return nil
	}
	if by.transactional && by.generation == -1 && by.memberID == "" && by.instanceID == nil {
		return nil
	}
	mb := c.members[by.memberID]
	switch {
	case mb == nil:
		return kerr.UnknownMemberID
	case !by.transactional && !mb.isClassic() && by.version < 9:
		return kerr.UnsupportedVersion
	case by.generation > mb.epoch:
		return mb.wrongEpoch(by.isOldTransaction())
	}
	return nil
}

// checkCommitSince lets a member commit with an epoch before its own for a partition that it has
// had since that epoch (KIP-1251). since finds the partition in an assignment, with its epoch.
func (c *modernGroup[A, X]) checkCommitSince(by committer, since func(A) (int32, bool)) error {
	mb := c.members[by.memberID]
	if mb == nil || by.generation == mb.epoch {
		return nil
	}
	epoch, ok := since(mb.assigned)
	if !ok {
		epoch, ok = since(mb.revoking)
	}
	if !ok || by.generation < epoch {
		return mb.wrongEpoch(by.isOldTransaction())
	}
	return nil
}

// wrongEpoch returns the error for a request with another epoch. Classic members and old
// transactional requests do not know STALE_MEMBER_EPOCH.
func (mb *modernMember[A, X]) wrongEpoch(isOldTransaction bool) error {
	if mb.isClassic() || isOldTransaction {
		return kerr.IllegalGeneration
	}
	return kerr.StaleMemberEpoch
}

// checkFetch implements members.
func (c *modernGroup[A, X]) checkFetch(memberID *string, memberEpoch int32) error {
	switch {
	case memberID == nil && memberEpoch < 0:
		return nil
	case memberID == nil || c.members[*memberID] == nil:
		return kerr.UnknownMemberID
	case memberEpoch != c.members[*memberID].epoch:
		return c.members[*memberID].wrongEpoch(false)
	}
	return nil
}

// checkDeleteOffsets implements members: the coordinator knows which topics the members read.
func (c *modernGroup[A, X]) checkDeleteOffsets() error { return nil }

// offsetsAge implements members.
func (c *modernGroup[A, X]) offsetsAge(o *offset) (since int64, ok bool) {
	return o.unusedSince(c.isEmpty(), c.raisedAt), true
}
