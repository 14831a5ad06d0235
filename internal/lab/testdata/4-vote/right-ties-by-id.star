def vote(candidate, own):
    if candidate.last_epoch != own.last_epoch:
        return candidate.last_epoch > own.last_epoch
    if candidate.end_offset != own.end_offset:
        return candidate.end_offset > own.end_offset
    return candidate.id < own.id
