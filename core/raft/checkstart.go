package raft

import (
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/disk"
)

// CheckStart reports corruption for which Open would fail. It writes nothing.
func CheckStart(d disk.Disk, cfg Config, done func(error)) {
	storage.ReadFile(d, quorumStateName, func(b []byte, absent error) {
		if _, err := parseQuorumState(b); absent == nil && err != nil {
			done(withVotesAdvice(err))
			return
		}
		storage.ReadFile(d, committedFile, func(b []byte, _ error) {
			committed, voters := parseCommitted(b, cfg.DirectoryID)
			if hasOtherVoters(&cfg, voters) {
				done(nil)
				return
			}
			Inspect(d, cfg.DirectoryID, cfg.ListenerName, func(c *Copy, err error) {
				done(c.checkAlone(committed, err))
			})
		})
	})
}

// checkAlone takes the result of Inspect for an only voter.
func (c *Copy) checkAlone(committed int64, err error) error {
	if c.isCut {
		c.End = c.Snapshot
	}
	switch {
	case isCorrupt(err):
		return withRestoreAdvice(err)
	case err == nil && c.End.EndOffset < committed:
		return errMissing(c.End.EndOffset, committed)
	}
	return nil
}
