# A class says whether the follower has the leader's epoch, only an earlier one, or neither; whether
# its own records of that epoch end before the leader's or after; whether later epochs follow; and
# whether its high watermark is at the offset where it must truncate.
def class_of(log, leader):
    own = [e for e in log.epochs if e.epoch <= leader.epoch]
    if not own:
        return "neither"
    end, is_same = own[-1].end_offset, own[-1].epoch == leader.epoch
    length = "longer" if end > leader.end_offset or not is_same else "equal"
    return " ".join([
        "same" if is_same else "earlier",
        "shorter" if end < leader.end_offset else length,
        "last" if len(own) == len(log.epochs) else "followed",
        "hw=at" if log.high_watermark == min(end, leader.end_offset) else "hw=below",
    ])
